// Scenarios for fields that random generation rarely fills with a nearly valid value.

import { mergePatch } from '../../../runtime/index.ts';
import type { JsonObject } from '../../../actors/api/request/json-object.ts';
import type { KindName } from '../../../actors/kinds/kinds.ts';
import { asking, MERGE, type Story } from './asking.ts';
import type { Question } from './question.ts';

const container = (more: JsonObject = {}): JsonObject => ({ name: 'c', image: 'x', ...more });
const first = (more: JsonObject): JsonObject => ({
  initContainers: [container({ name: 'first', ...more })],
});
const main = (more: JsonObject): JsonObject => ({ containers: [container(more)] });

const restarts = (action: string, exitCodes?: JsonObject): JsonObject => ({
  restartPolicy: 'Never',
  restartPolicyRules: [{ action, ...(exitCodes && { exitCodes }) }],
});
const failure = { operator: 'In', values: [1] };
const resized = (restartPolicy: string, ...names: string[]): JsonObject => ({
  resizePolicy: names.map((resourceName) => ({ resourceName, restartPolicy })),
});
const asleep = (seconds: number): JsonObject => ({
  lifecycle: { preStop: { sleep: { seconds } } },
});
const cpu = (amount: string): JsonObject => ({ cpu: amount });

const podSpecs: readonly JsonObject[] = [
  main({ restartPolicy: 'OnFailure' }),
  main({ restartPolicy: 'always' }),
  first({ restartPolicy: 'Never' }),
  first({ restartPolicy: 'always' }),
  first(restarts('Restart', failure)),
  main(restarts('Restart', failure)),
  main(restarts('RestartAllContainers', failure)),
  main(restarts('Stop', failure)),
  main(restarts('Restart')),
  main(restarts('Restart', { operator: 'Is', values: [1] })),
  main({ restartPolicyRules: [{ action: 'Restart', exitCodes: failure }] }),
  main(resized('RestartContainer', 'cpu', 'memory')),
  main(resized('NotRequired', 'cpu', 'cpu')),
  main(resized('NotRequired', 'storage')),
  main(resized('Always', 'cpu')),
  first(resized('RestartContainer', 'cpu')),
  ...[-1, 0, 30, 31].map((seconds) => main(asleep(seconds))),
  { resources: { requests: cpu('1'), limits: cpu('2') } },
  { resources: { limits: cpu('2') } },
  { resources: { requests: cpu('2'), limits: cpu('1') } },
  { resources: { requests: cpu('-1') } },
  { resources: { requests: { 'ephemeral-storage': '1Gi' } } },
  { resources: { claims: [{ name: 'a' }] } },
  { resources: { requests: cpu('1') }, ...main({ resources: { requests: cpu('2') } }) },
  { schedulingGates: [{ name: 'a' }] },
  { hostnameOverride: 'Web' },
  main({ lifecycle: { stopSignal: 'SIGINT' } }),
];

const claim = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } };
const claiming = (spec: JsonObject): JsonObject => ({
  spec: { volumeClaimTemplates: [{ metadata: { name: 'data' }, spec: { ...claim, ...spec } }] },
});
const tolerant = { name: 'a', exactly: { deviceClassName: 'a', tolerations: [{ key: 'a' }] } };

/** Each is merged into a good object of the kind. */
const changes: readonly (readonly [KindName, JsonObject])[] = [
  ['Service', { spec: { trafficDistribution: 'PreferSameNode' } }],
  ['Service', { spec: { trafficDistribution: 'Near' } }],
  ['Service', { spec: { loadBalancerClass: 'example.com/a' } }],
  ['StatefulSet', claiming({ accessModes: [] })],
  ['StatefulSet', claiming({ resources: {} })],
  ['PersistentVolumeClaim', { spec: { dataSource: { apiGroup: 'a.b', kind: 'A', name: 'a' } } }],
  ['PersistentVolumeClaim', { spec: { dataSource: { kind: 'A', name: 'a' } } }],
  ['PersistentVolumeClaim', { spec: { dataSourceRef: { apiGroup: 'A', kind: 'A', name: 'a' } } }],
  ['HorizontalPodAutoscaler', { spec: { scaleTargetRef: { apiVersion: null } } }],
  ['RuntimeClass', { overhead: { podFixed: { 'example.com/card': '1.5' } } }],
  ['CSIStorageCapacity', { maximumVolumeSize: '-1' }],
  ['VolumeAttributesClass', { driverName: 'example.com/disk' }],
  ['PriorityLevelConfiguration', { spec: { exempt: {} } }],
  ['ResourceClaim', { spec: { devices: { requests: [tolerant] } } }],
];

function tried(kind: KindName, namespace: string, change: JsonObject): Question {
  const { make, good } = asking(kind, namespace);
  return make('a', mergePatch(good('a'), change) as JsonObject, '?dryRun=All');
}

export const fieldStories: Readonly<Record<string, Story>> = {
  'pod-fields': (namespace) =>
    podSpecs.map((spec) =>
      asking('Pod', namespace).make('a', { spec: { ...main({}), ...spec } }, '?dryRun=All'),
    ),
  'other-fields': (namespace) => changes.map(([kind, change]) => tried(kind, namespace, change)),
  'balancer-classes': (namespace) => {
    const { make, patch } = asking('Service', namespace);
    const spec = {
      type: 'LoadBalancer',
      loadBalancerClass: 'example.com/a',
      ports: [{ port: 80 }],
    };
    return [
      make('a', { spec }),
      patch('a', MERGE, { spec: { type: 'ClusterIP' } }),
      make('b', { spec }),
      patch('b', MERGE, { spec: { loadBalancerClass: 'example.com/b' } }),
    ];
  },
};
