// Ports and placement are checked before a service is stopped.

import assert from 'node:assert/strict';
import type { PodSpec } from 'kubernetes-types/core/v1.d.ts';
import { placementProbe } from '../../../cli/compose/deploy/placement-check.ts';
import { portConflict } from '../../../cli/compose/deploy/port-check.ts';
import type { Application, KubeObject } from '../../../cli/compose/translate/context.ts';
import { idOf, manifestsOf } from '../../../cli/compose/translate/translate.ts';
import { translate } from './translation.ts';

const appOf = (services: object): Application =>
  translate(JSON.stringify({ services, volumes: { data: {} } }));
const status = { readyReplicas: 1, loadBalancer: { ingress: [{ ip: '192.0.2.1' }] } };
const liveOf = (app?: Application): { readonly live: ReadonlyMap<string, KubeObject> } => ({
  live: new Map(
    (app ? manifestsOf(app) : []).map((object) => [idOf(object), { ...object, status }]),
  ),
});

describe('the ports of a deployment', () => {
  const publishing = (port: number): Application =>
    appOf({ web: { image: 'web', ports: [`${port}:80`] } });
  const hosted = appOf({ web: { image: 'web', 'x-skein': { host: 'a.example.org', port: 80 } } });
  const ofOther = ({ services }: Application): readonly KubeObject[] =>
    services[0]!.routes.map((route) => ({
      ...route,
      status,
      metadata: { name: 'site', namespace: 'other' },
    }));

  it('are refused if another project has them, with the remedy', () => {
    assert.match(
      portConflict(publishing(80), liveOf(), ofOther(hosted))!,
      /80\/TCP: Ingress other\/site has it.*x-skein: \{ host: NAME \}/,
    );
    assert.match(
      portConflict(publishing(8080), liveOf(), ofOther(publishing(8080)))!,
      /Service other\/site has it/,
    );
    assert.match(
      portConflict(hosted, liveOf(), ofOther(publishing(443)))!,
      /needs port 443\/TCP for its host/,
    );
  });

  it('are accepted if they are free, shared by Ingresses, or held already', () => {
    assert.equal(portConflict(publishing(8080), liveOf(), ofOther(hosted)), undefined);
    assert.equal(portConflict(hosted, liveOf(), ofOther(hosted)), undefined);
    assert.equal(portConflict(publishing(80), liveOf(publishing(80)), ofOther(hosted)), undefined);
  });
});

describe('the placement of a service that stops first', () => {
  const db = (more: object): Application =>
    appOf({ db: { image: 'db', volumes: ['data:/data'], mem_reservation: '1g', ...more } });
  const probeOf = (more: object): PodSpec | undefined =>
    placementProbe(db(more).services[0]!, liveOf(db({})))?.spec as PodSpec | undefined;

  it('is tried with its new constraints, its volumes and the additional reservation', () => {
    const moved = probeOf({ deploy: { placement: { constraints: ['node.hostname==two'] } } })!;
    assert.match(JSON.stringify(moved.affinity), /"two"/);
    assert.deepEqual(moved.volumes![0]!.persistentVolumeClaim, { claimName: 'data' });
    assert.deepEqual(probeOf({ mem_reservation: '3g' })!.containers[0]!.resources, {
      requests: { memory: String(2 * 2 ** 30) },
    });
  });

  it('is not tried if it needs no more than before', () => {
    assert.deepEqual(
      [probeOf({ image: 'db:2' }), probeOf({ mem_reservation: '512m' })],
      [undefined, undefined],
    );
  });
});
