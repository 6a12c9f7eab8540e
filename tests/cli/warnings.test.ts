// Every warning that a command prints before it exits with 0, and why it cannot mean loss, a leak or a wrong result.

import assert from 'node:assert/strict';
import { globSync, readFileSync } from 'node:fs';
import type { WarningCode } from '../../cli/shell/warnings.ts';
import type { ApiWarningCode } from '../../actors/api/warning-codes.ts';

/** This can still mean loss, and is to become an error. */
const KNOWN_GAPS = {
  'no-trash':
    'without a terminal, a deletion goes on although a full disk keeps its data out of the trash',
} as const;

const REASONS: Readonly<Record<Exclude<WarningCode, keyof typeof KNOWN_GAPS>, string>> = {
  'address-hidden':
    "the file asks for TLS passthrough, and the proxy's own allow list still applies",
  'command-cut': 'Docker Compose drops the same part of the command',
  'data-stays': 'no volume is changed or deleted',
  'docker-socket':
    "the file asks for that path of the machine, which only an administrator's namespace may mount",
  'doubtful-copy': 'a restore of a torn copy exits with 1, and an older copy is a good one',
  'dry-run': 'nothing is changed',
  'empty-mount':
    'Docker mounts an empty folder too, and a folder that an earlier deployment uploaded is an error',
  'few-requests': 'the version is ready, and its check has found no failure',
  'file-encoding': 'the text is read whole',
  'file-ignored': 'Docker Compose chooses the same file',
  'files-in-container':
    'the deployment leaves that container running, and refuses to replace it unasked',
  'folder-becomes-volume': 'the files are copied, and the folder stays',
  'forced-logout': 'the user has given --force after an error that said the same',
  'guessed-role': 'the service keeps running',
  'image-kept': 'the present image is not overwritten',
  'image-reach': 'the image is loaded, and a pod that cannot get it fails its deployment',
  'image-unexamined':
    'a new service is refused until the file names its volumes, and a deployed one keeps its own',
  'images-left':
    'the user has given --leave-data, or may not ask; the images can be loaded or built again',
  interruption: 'requests or pods wait, and no data is touched',
  'job-order': 'every run takes place',
  'label-left-out':
    'a label has no effect in the cluster, and an annotation with a variable is an error',
  'leftover-pod': 'the pod ends by itself, and keeps its volumes until then',
  'login-expires': 'a later pull fails loudly',
  'logins-end': 'access ends, and none is given',
  'monitor-limit': 'the version is still checked',
  'name-changed': 'the service keeps its own name',
  'name-service': 'a name does not resolve, and none leads to a wrong address',
  'no-certificate': 'browsers refuse the connection, and nothing is served unencrypted',
  'no-effect': 'the key protects nothing: one that does is an error',
  'no-health-check': 'the service starts as it would without the condition',
  'no-time-zone': 'the service uses UTC',
  'not-published': 'a port stays closed',
  'not-recorded': 'the services run, and only a later rollback or restart is affected',
  'not-served': 'a route stays closed',
  'obsolete-key': 'Docker Compose treats the key in the same way',
  'one-gpu': 'the service gets a GPU',
  'one-way-isolation': 'nobody reaches the project, and every other project has its own policies',
  'open-as-before': 'the route was open under the proxy, or in the deployed version',
  'optional-service': 'the file says to go on without it',
  'port-guessed': 'a wrong port fails the deployment, since the service is never ready',
  'protection-gap': 'the data is whole, and the gap is a fault of `skein doctor`',
  'proxy-setting': 'a route whose setting restricts access is not served at all',
  'proxy-unseen':
    'the file asks to replace a proxy that it does not contain, and every protection in the labels is kept',
  'read-only-copy': 'a write fails, so none is lost',
  'service-state': 'a service that is down after its change is an error',
  'source-mount': 'the image was built from that folder',
  'spread-condition': 'it says what stays in one zone, and a refused spread is an error',
  'stale-addresses': 'a later command may fail to connect',
  'terminal-output': 'it is refused if the input or the output is a file',
  'unknown-state': 'the command only reads, and shows the gap',
  'url-opened': 'the user has removed the protection from the file, and a rollback is refused',
  'variable-unset': 'Docker Compose substitutes the same empty text',
  'volume-content': 'no existing file is overwritten or deleted',
  'zone-unreachable': 'the change is stored, and applies in that zone once it is reachable',
  'zone-without-schedule': 'a backup that lacks a claim of that zone fails, with an alert',
};

const API_REASONS: Readonly<Record<ApiWarningCode, string>> = {
  'as-in-kubernetes':
    "Kubernetes treats the object in the same way, or the cluster's own webhook or policy sends the text",
  'claim-growth': 'the claim keeps its size and its data',
  'class-kept': 'the claim keeps its volume',
  'forced-deletion': 'the user has given --force and a grace period of 0',
  'home-decides': 'it accompanies a refusal',
  'idle-field':
    'the pod does not start, the field is a hint, or Kubernetes ignores it too without a feature gate',
  'image-in-one-zone':
    '`skein spread` refuses this without --leave-data, and the zone that has the image keeps it',
  incomplete: 'the request only reads, and the response names what it lacks',
  'invalid-restored': 'the object is restored as it was saved',
  'key-kept': 'the Secret has the same readers as before, as in Kubernetes',
  'large-manifest': 'the manifest is stored whole',
  'locked-out': 'access ends, and a workload that would gain some is an error',
  'not-mirrored': "a quorum of the home zone has the write, and the other zones' mirrors follow",
  'number-rounded':
    'in a built-in kind it is a bound or a duration, and in a custom resource the request must ask for it',
  'old-certificate': 'the certificate is valid until an administrator finishes the rotation',
  'other-objects': 'the write is stored as given, and does what it would do in Kubernetes',
  'port-closed': 'a port stays closed',
  'protection-gap': REASONS['protection-gap'],
  'rule-ignored': "Skein's own alerts are unaffected, and the rule's status shows the problem",
  'stale-read': 'the request only reads, and the response states its age',
  'stays-in-zone': 'the object and its data stay whole in one zone',
};

const DEFINITION = 'cli/shell/warnings.ts';
const sources = new Map(
  globSync('cli/**/*.ts')
    .filter((file) => !file.startsWith('cli/dashboard/'))
    .map((file) => [file, readFileSync(file, 'utf8')]),
);

describe('the warnings of commands', () => {
  it('are all printed with a code', () => {
    const printers = [...sources].filter(([, text]) => /['"`]warning: /i.test(text));
    assert.deepEqual(
      printers.map(([file]) => file),
      [DEFINITION],
    );
  });

  it('have a reason for each code, and each code is in use', () => {
    const declared = [...sources.get(DEFINITION)!.matchAll(/\| '([a-z-]+)'/g)].map(
      ([, code]) => code!,
    );
    assert.deepEqual(Object.keys({ ...REASONS, ...KNOWN_GAPS }).toSorted(), declared.toSorted());
    const users = [...sources].flatMap(([file, text]) => (file === DEFINITION ? [] : text));
    const isUsed = (code: string): boolean => users.some((text) => text.includes(`'${code}'`));
    assert.deepEqual(
      declared.filter((code) => !isUsed(code)),
      [],
    );
  });
});

describe('the warnings of the API', () => {
  it('have a reason for each code in use, and for no other', () => {
    const used = globSync('actors/api/**/*.ts').flatMap((file) =>
      readFileSync(file, 'utf8')
        .matchAll(/(?:apiWarning\(|addWarnings\(\s*exchange,)\s*'([a-z-]+)'/g)
        .map(([, code]) => code!)
        .toArray(),
    );
    assert.deepEqual([...new Set(used)].toSorted(), Object.keys(API_REASONS).toSorted());
  });
});
