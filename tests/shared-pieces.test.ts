// Rules that keep the source on the shared pieces: typed records, the reconcile loop and reason codes.

import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';

const sources = ['actors', 'cli', 'consensus', 'mesh', 'runtime'].flatMap((folder) =>
  readdirSync(folder, { recursive: true, encoding: 'utf8' })
    .filter((file) => /\.tsx?$/.test(file))
    .map((file) => `${folder}/${file}`),
);
const texts = new Map(sources.map((file) => [file, readFileSync(file, 'utf8')]));

/** Fails unless exactly the allowed files, or folders, match. */
function onlyIn(pattern: RegExp, allowed: readonly string[]): void {
  const matching = sources.filter((file) => pattern.test(texts.get(file)!));
  assert.deepEqual(
    {
      notAllowed: matching.filter((file) => !allowed.some((one) => file.startsWith(one))),
      unused: allowed.filter((one) => !matching.some((file) => file.startsWith(one))),
    },
    { notAllowed: [], unused: [] },
  );
}

const TEXT = String.raw`\b(message|why|sentence|refusal)`;
const READS_WORDING = new RegExp(
  String.raw`${TEXT}\??\.(includes|startsWith|endsWith|match)\(|\.(test|exec)\([\w.?]*${TEXT}\b`,
);

describe('the source', () => {
  it('parses values of the store only as typed records or objects', () => {
    onlyIn(/JSON\.parse\(([\w.]+\.get\(.*\)[!?]|kv|record|entry|before|found)\.value/, [
      'actors/objects/store/object-codec.ts',
    ]);
  });

  it('builds comparisons of revisions and watches of one key in one place', () => {
    onlyIn(/target: 'mod'/, ['consensus/store/compares.ts']);
    onlyIn(/watch\w*\([^;]*\}\\0`/, ['consensus/store/resumable-watch.ts']);
  });

  it('keeps a busy flag only in actors that handle other messages meanwhile: see ARCHITECTURE.md', () => {
    onlyIn(/\bis(Busy|Reconciling|Writing|Changing)(: boolean| = false)/, [
      // These coordinate several effects, or have deadlines that a step must not delay.
      'actors/node/containers/containers-',
      'actors/node/routing/nftables/ruleset-writer.ts',
      'actors/node/routing/pod-network/',
      'actors/node/storage/drbd/',
      'actors/zone/federation/charter/charter-duty.ts',
      'actors/zone/replication/node-lifecycle/silence-actor.ts',
      // Flow control of a stream, or state of another kind.
      'actors/light-peers/partial-replica-server.ts',
      'mesh/',
    ]);
  });

  it('reads the wording of a message only where there can be no code', () => {
    onlyIn(READS_WORDING, [
      // The errors of other programs and libraries. List each use in docs/internals/other-programs.md.
      'actors/kinds/custom/object-rules.ts',
      'actors/node/containers/cri/',
      'actors/node/containers/pod/http-probe.ts',
      'actors/node/images/shared-images.ts',
      'actors/node/ingress/haproxy/haproxy-program.ts',
      'actors/node/storage/drbd/drbd-devices.ts',

      'cli/client/https-transport.ts',
      'cli/compose/deploy/image-resolution.ts',
      'cli/compose/read/files.ts',
      'cli/dashboard/application/save-yaml.ts',
      'cli/client/streams/pod-command.ts',
      'runtime/http-errors.ts',
      // Kubernetes prescribes these messages of statuses, Events and API errors, and gives their details no field.
      'actors/zone/health/symptoms/',
      'cli/client/client.ts',
      'cli/compose/deploy/host-access.ts',
      'cli/dashboard/events.ts',
      'cli/client/zones/zone-choice.ts',
      // A stored condition has no field for the detail, so the file that writes its message also reads it.
      'actors/objects/federation/run-once-zones.ts',
      'actors/zone/duties/sync-failure.ts',
      // Validation and capitalisation of text.
      'actors/kinds/admissionregistration/policy-validation.ts',
      'actors/zone/health/doctor-findings.ts',
    ]);
  });
});
