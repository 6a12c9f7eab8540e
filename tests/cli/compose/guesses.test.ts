// A guess about a service fails no deployment.

import assert from 'node:assert/strict';
import type { PodTemplateSpec } from 'kubernetes-types/core/v1.d.ts';
import type {
  KubeObject,
  LocalContent,
  TranslationInput,
} from '../../../cli/compose/translate/context.ts';
import { OBSERVED } from '../../../cli/compose/translate/observations.ts';
import { templateOf } from '../../../cli/compose/translate/pod-template.ts';
import { file, translate } from './translation.ts';
import type { Stored } from '../../../actors/kinds/kinds.ts';
import type { PodNode } from '../../../actors/node/containers/manifest/container-plan.ts';
import { hostsFile } from '../../../actors/node/containers/manifest/hosts-file.ts';

const CONTENTS = {
  sql: { ...file('1.sql', 'select 1'), type: 'directory', emptyFolders: ['later'] } as LocalContent,
};

const workloadOf = (keys: string, more: Partial<TranslationInput> = {}): KubeObject =>
  translate(`services: { app: { image: app, ${keys} } }`, CONTENTS, more).services[0]!.workload;
const podOf = (keys: string, more?: Partial<TranslationInput>): PodTemplateSpec =>
  templateOf(workloadOf(keys, more));

const observed = (
  workload: KubeObject,
  what: string,
  status: object = {},
): Partial<TranslationInput> => ({
  deployed: [
    { ...workload, metadata: { ...workload.metadata, annotations: { [OBSERVED]: what } }, status },
  ] as KubeObject[],
});

describe('a guess about a Compose service', () => {
  it('waits for no port that only the Docker host was to reach', () => {
    assert.equal(
      podOf(`ports: ['127.0.0.1:8888:8888']`).spec!.containers[0]!.readinessProbe,
      undefined,
    );
  });

  it('gives up a port that stays closed, but only with the next change', () => {
    const keys = `ports: ['9229:9229']`;
    const hasProbe = (more: string, input: Partial<TranslationInput>): boolean =>
      podOf(keys + more, input).spec!.containers[0]!.readinessProbe !== undefined;
    const closed = observed(workloadOf(keys), 'port-closed');
    assert.deepEqual([hasProbe('', closed), hasProbe(', command: x', closed)], [true, false]);
    assert.equal(
      hasProbe(', command: x', observed(workloadOf(keys), 'port-closed', { readyReplicas: 1 })),
      true,
    );
    const corrected = workloadOf(`${keys}, command: x`, closed);
    assert.deepEqual(
      workloadOf(`${keys}, command: x`, observed(corrected, 'port-closed', { readyReplicas: 1 })),
      corrected,
    );
  });

  it('makes a task that keeps running a service, but only with the next change', () => {
    const task = workloadOf(`restart: 'no', command: a`);
    const running = observed(task, 'keeps-running');
    assert.deepEqual(workloadOf(`restart: 'no', command: a`, running), task);
    const service = workloadOf(`restart: 'no', command: b`, running);
    assert.deepEqual([task.kind, service.kind], ['Job', 'Deployment']);
    assert.deepEqual(workloadOf(`restart: 'no', command: b`, { deployed: [service] }), service);
    const ended = observed(task, 'keeps-running', {
      conditions: [{ type: 'Complete', status: 'True' }],
    });
    assert.equal(workloadOf(`restart: 'no', command: b`, ended).kind, 'Job');
  });

  it('lets a service with ports end, which is unexpected if it replaces a running version', () => {
    const completion = (keys: string, input?: Partial<TranslationInput>): string | undefined =>
      podOf(keys, input).metadata!.annotations!['skein.dev/may-complete'];
    const serving = { deployed: [{ ...workloadOf('expose: [80]'), status: { readyReplicas: 1 } }] };
    assert.deepEqual(
      [
        completion('expose: [80]'),
        completion('expose: [80]', serving),
        completion('expose: [80], command: x', serving),
      ],
      ['true', 'true', 'unexpectedly'],
    );
  });
});

describe('the surroundings of a Compose service', () => {
  it('have the whole host name', () => {
    const { spec, metadata } = podOf('hostname: Mail.example.com');
    assert.equal((spec as { hostnameOverride?: string }).hostnameOverride, 'mail.example.com');
    assert.equal(
      metadata!.annotations!['skein.dev/own-names'],
      'app,mail.example.com,mail,shop-app-1,app.shop_default',
    );
  });

  it('have a domain in `hostname -f` only if the file gives one', () => {
    const fullNameOf = (keys: string): string | undefined =>
      /^10\.0\.0\.1\t(\S+)/m.exec(
        hostsFile(
          podOf(keys) as Stored<'Pod'>,
          ['10.0.0.1'],
          { clusterDomain: 'cluster.local' } as PodNode,
          undefined,
        ),
      )?.[1];
    assert.equal(fullNameOf('hostname: mail, domainname: example.com'), 'mail.example.com');
    assert.equal(
      fullNameOf('hostname: app, networks: { default: { aliases: [app.example.com] } }'),
      'app',
    );
  });

  it('have a mounted folder without links, and with its empty folders', () => {
    const { volumes, containers } = podOf(`volumes: ['./sql:/sql:ro']`).spec!;
    assert.deepEqual(volumes![0]!.secret!.items, [
      { key: '1.sql', path: 'files/1.sql', mode: 0o644 },
    ]);
    assert.deepEqual(
      containers[0]!.volumeMounts!.map(({ mountPath, subPath }) => [mountPath, subPath]),
      [
        ['/sql', 'files'],
        ['/sql/later', undefined],
      ],
    );
  });
});
