// Which deleted pods get a hold, a drain or neither, and whose requests wait.

import assert from 'node:assert/strict';
import type { StoppingPod } from '../../../../actors/node/ingress/holds/hold-protocol.ts';
import { coveredServices } from '../../../../actors/node/ingress/holds/service-readiness.ts';
import { planStop } from '../../../../actors/node/ingress/holds/stop-plan.ts';
import type { TestObject } from '../../../stored-objects.ts';
import { recordsOf, viewOf } from '../../objects/view-of.ts';

const PROJECT = 'skein.dev/compose-project';
const READY = { conditions: [{ type: 'Ready', status: 'True' }] };

interface Situation {
  /** Further labels and fields of the deleted pod of `db`. */
  readonly labels?: object;
  readonly spec?: object;
  readonly replicas?: number;
  readonly nextLabels?: object;
  /** By the name of a Service. */
  readonly annotations?: Readonly<Record<string, object>>;
  readonly hasSibling?: boolean;
  readonly readyElsewhere?: number;
  readonly known?: Partial<StoppingPod>;
}

const WITH_CLAIM = {
  spec: { volumes: [{ name: 'data', persistentVolumeClaim: { claimName: 'data' } }] },
};

/** `none`, `drain`, or the limit of the hold and its Services. */
function planOf(situation: Situation): string {
  const {
    labels,
    spec,
    replicas = 1,
    nextLabels = { app: 'db' },
    annotations = {},
    readyElsewhere = 0,
  } = situation;
  const object = (kind: string, name: string, fields: object, metadata: object = {}): TestObject =>
    ({
      kind,
      object: { metadata: { namespace: 'shop', name, uid: name, ...metadata }, ...fields },
    }) as TestObject;
  const service = (name: string, project?: string): TestObject =>
    object(
      'Service',
      name,
      { spec: { selector: { app: name } } },
      { labels: project && { [PROJECT]: project }, annotations: annotations[name] },
    );
  const view = viewOf([
    object('ReplicaSet', 'set', {
      spec: { replicas, template: { metadata: { labels: nextLabels } } },
    }),
    object(
      'Pod',
      'old',
      { spec: { containers: [], ...spec }, status: READY },
      {
        labels: { app: 'db', ...labels },
        deletionTimestamp: '2027-01-01T00:00:00Z',
        ownerReferences: [{ kind: 'ReplicaSet', uid: 'set', controller: true }],
      },
    ),
    ...(situation.hasSibling
      ? [object('Pod', 'other', { status: READY }, { labels: { app: 'db' } })]
      : []),
    object(
      'EndpointSlice',
      'db',
      { endpoints: [{ addresses: ['10.0.0.1'], targetRef: { kind: 'Pod', uid: 'old' } }] },
      {
        labels: { 'kubernetes.io/service-name': 'db' },
      },
    ),
    service('db', 'shop'),
    service('web', 'shop'),
    service('blog', 'blog'),
    service('plain'),
  ]);
  const remoteZones = {
    zones: () => [{ name: 'paris', pods: readyElsewhere, report: undefined }],
    aliases: () => [],
  };
  const known = { uid: 'old', isRouted: false, hasRoutes: true, ports: [5432], ...situation.known };
  const plan = planStop(
    { view, records: recordsOf({}), remoteZones },
    view.get('Pod', 'shop', 'old')!,
    known,
  );
  if (plan?.type !== 'hold') return plan?.type ?? 'none';
  const services = coveredServices(view, 'shop', { ...plan.hold, id: '', remainingMs: 0 });
  return `${plan.hold.limitMs / 1_000} s: ${services.toSorted().join()}`;
}

describe('the plan for a deleted pod', () => {
  const ofProject = { labels: { [PROJECT]: 'shop' } };
  const routed = { known: { isRouted: true } };
  const restartWith = (services: string): object => ({ 'skein.dev/restart-with': services });
  const cases: readonly (readonly [string, Situation, string])[] = [
    ['spares other Compose projects', ofProject, '30 s: db,plain,web'],
    ['holds the namespace for a pod with a claim', WITH_CLAIM, '30 s: blog,db,plain,web'],
    ['holds only the Services of a stateless pod', routed, '30 s: db'],
    ['does nothing for a stateless pod without a route', {}, 'none'],
    ['does nothing without any route', { ...WITH_CLAIM, known: { hasRoutes: false } }, 'none'],
    [
      'does nothing for a worker that accepts no connections',
      { ...ofProject, known: { ports: [] } },
      'none',
    ],
    ['only drains if another pod is ready', { ...routed, hasSibling: true }, 'drain'],
    ['only drains if another zone has a ready pod', { ...routed, readyElsewhere: 1 }, 'drain'],
    ['only drains a workload that is scaled to zero', { ...routed, replicas: 0 }, 'drain'],
    [
      'only drains if the successor will have another Service',
      { ...routed, nextLabels: { app: 'next' } },
      'drain',
    ],
    [
      'takes the limit from the Service',
      { ...routed, annotations: { db: { 'skein.dev/hold-seconds': '90' } } },
      '90 s: db',
    ],
    [
      'ignores an invalid limit',
      { ...routed, annotations: { db: { 'skein.dev/hold-seconds': '1h' } } },
      '30 s: db',
    ],
    [
      'only drains with a limit of zero',
      { ...routed, annotations: { db: { 'skein.dev/hold-seconds': '0' } } },
      'drain',
    ],
    [
      'holds the clients that restart and their clients, also in a cycle',
      {
        annotations: {
          web: restartWith('db'),
          plain: restartWith('x, web'),
          db: restartWith('plain'),
        },
      },
      '30 s: db,plain,web',
    ],
  ];
  for (const [title, situation, expected] of cases)
    it(title, () => assert.equal(planOf(situation), expected));
});
