// Patch scenarios: lists merged by key, directives, operations that do not apply, and server-side apply conflicts.

import type { JsonObject } from '../../../actors/api/request/json-object.ts';
import { asking, JSON_PATCH, MERGE, shown, STRATEGIC, type Story } from './asking.ts';
import type { Question } from './question.ts';

/** A part of the deployment's template of pods. */
const inPods = (spec: JsonObject): JsonObject => ({ spec: { template: { spec } } });
const inContainer = (container: JsonObject): JsonObject =>
  inPods({ containers: [{ name: 'c', ...container }] });

const plainDeployment = (name: string, spec: JsonObject = {}): JsonObject => ({
  apiVersion: 'apps/v1',
  kind: 'Deployment',
  metadata: { name },
  spec: {
    selector: { matchLabels: { app: 'web' } },
    template: {
      metadata: { labels: { app: 'web' } },
      spec: { containers: [{ name: 'c', image: 'x:1' }] },
    },
    ...spec,
  },
});

export const patchStories: Readonly<Record<string, Story>> = {
  'strategic-patches': (namespace) => {
    const { make, patch } = asking('Deployment', namespace);
    const merge = (body: JsonObject): Question => patch('a', STRATEGIC, body);
    return [
      make('a'),
      merge(inContainer({ image: 'y:2' })),
      merge(inContainer({ env: [{ name: 'B', value: '2' }] })),
      merge(inContainer({ env: [{ name: 'A', $patch: 'delete' }] })),
      merge(inContainer({ env: [{ $patch: 'replace' }, { name: 'C', value: '3' }] })),
      merge(inContainer({ env: null })),
      merge(inContainer({ ports: [{ containerPort: 81 }] })),
      merge(inContainer({ ports: [{ containerPort: 80, name: 'web' }] })),
      merge(inContainer({ command: ['other', 'words'] })),
      merge(
        inPods({
          containers: [{ name: 'new', image: 'z' }],
          '$setElementOrder/containers': [{ name: 'new' }, { name: 'c' }, { name: 'side' }],
        }),
      ),
      merge(inPods({ containers: [{ name: 'new', $patch: 'delete' }] })),
      merge(inPods({ containers: [{ image: 'nameless' }] })),
      merge(inPods({ volumes: [{ name: 'data', hostPath: { path: '/x' } }] })),
      merge(
        inPods({
          volumes: [{ name: 'data', $retainKeys: ['name', 'hostPath'], hostPath: { path: '/x' } }],
        }),
      ),
      merge(inPods({ tolerations: [{ key: 'b', operator: 'Exists' }] })),
      merge(inPods({ imagePullSecrets: [{ name: 'a' }] })),
      merge(inPods({ imagePullSecrets: [{ name: 'b' }] })),
      merge(inPods({ nodeSelector: { a: 'b' } })),
      merge(inPods({ nodeSelector: { $patch: 'replace', c: 'd' } })),
      merge(inPods({ nodeSelector: { $patch: 'delete' } })),
      merge(inPods({ $patch: 'nonsense' })),
      merge({ spec: { strategy: { type: 'Recreate' } } }),
      merge({ spec: { strategy: { $retainKeys: ['type'], type: 'Recreate' } } }),
      merge({ spec: { replicas: null } }),
      merge({ spec: { selector: { matchLabels: { other: 'x' } } } }),
      merge({ metadata: { finalizers: ['example.com/a'] } }),
      merge({ metadata: { finalizers: ['example.com/b'] } }),
      merge({ metadata: { '$deleteFromPrimitiveList/finalizers': ['example.com/a'] } }),
      merge({ metadata: { labels: { a: null, b: 'c' } } }),
      merge({ metadata: { labels: { a: 1 } } }),
      merge({ spec: { nothing: 'known' } }),
    ];
  },
  'json-patches': (namespace) => {
    const { make, patch } = asking('Deployment', namespace);
    const change = (...operations: JsonObject[]): Question => patch('a', JSON_PATCH, operations);
    const image = '/spec/template/spec/containers/0/image';
    return [
      make('a'),
      change({ op: 'replace', path: image, value: 'y' }),
      change({ op: 'test', path: image, value: 'y' }, { op: 'replace', path: image, value: 'z' }),
      change({ op: 'test', path: image, value: 'y' }, { op: 'replace', path: image, value: 'w' }),
      change({ op: 'add', path: '/metadata/annotations', value: { a: 'b' } }),
      change({ op: 'add', path: '/metadata/annotations/c~1d', value: 'e' }),
      change({ op: 'remove', path: '/metadata/annotations/none' }),
      change({ op: 'remove', path: '/metadata/annotations/a' }),
      change({ op: 'replace', path: '/spec/nothing', value: 1 }),
      change({
        op: 'add',
        path: '/spec/template/spec/containers/-',
        value: { name: 'd', image: 'd' },
      }),
      change({
        op: 'add',
        path: '/spec/template/spec/containers/9',
        value: { name: 'e', image: 'e' },
      }),
      change({ op: 'move', from: '/metadata/annotations/c~1d', path: '/metadata/annotations/f' }),
      change({ op: 'copy', from: '/metadata/annotations/f', path: '/metadata/annotations/g' }),
      change({ op: 'nonsense', path: '/spec' }),
      change({ op: 'replace', path: '/spec/replicas', value: 'x' }),
      change({ op: 'replace', path: '/spec/replicas', value: -1 }),
      change({ op: 'replace', path: '/metadata/name', value: 'b' }),
      change(),
      patch('a', MERGE, { spec: { template: { spec: { containers: [{ name: 'only' }] } } } }),
      patch('a', MERGE, { spec: { template: { spec: { volumes: null } } } }),
      patch('a', MERGE, { spec: null }),
    ];
  },
  applies: (namespace) => {
    const { apply, get, patch } = asking('Deployment', namespace);
    const scaled = (replicas: number): JsonObject => plainDeployment('a', { replicas });
    const withImage = (image: string): JsonObject => ({
      ...plainDeployment('a'),
      spec: inContainer({ image })['spec'],
    });
    return [
      apply('a', 'one', scaled(1)),
      shown(get('a')),
      apply('a', 'one', scaled(2)),
      apply('a', 'two', scaled(3)),
      apply('a', 'two', scaled(3), '&force=true'),
      shown(get('a')),
      apply('a', 'one', plainDeployment('a')),
      shown(get('a')),
      apply('a', 'three', withImage('y:2')),
      apply('a', 'three', withImage('x:1')),
      shown(get('a')),
      patch('a?fieldManager=editor', MERGE, { spec: { replicas: 7 } }),
      apply('a', 'two', scaled(3)),
      shown(get('a')),
      apply('a', 'one', { ...plainDeployment('a'), spec: { nothing: 1 } }),
      apply('a', 'one', { kind: 'Deployment', metadata: { name: 'a' } }),
      apply('a', 'one', plainDeployment('b')),
      apply('a', 'one', { ...scaled(1), metadata: { name: 'a', managedFields: [{}] } }),
      apply('a', '', scaled(1)),
      apply('a', 'x'.repeat(129), scaled(1)),
      get('a'),
      apply('b', 'one', { ...plainDeployment('b'), metadata: { name: 'b', uid: 'x' } }),
      apply('b', 'one', plainDeployment('b'), '&dryRun=All'),
      get('b'),
    ];
  },
  'applied-lists': (namespace) => {
    const { apply, get, make, put } = asking('Service', namespace);
    const service = (ports: readonly JsonObject[], more: JsonObject = {}): JsonObject => ({
      apiVersion: 'v1',
      kind: 'Service',
      metadata: { name: 'a', ...more },
      spec: { selector: { app: 'web' }, ports },
    });
    const http = { name: 'http', port: 80, protocol: 'TCP' };
    const https = { name: 'https', port: 443, protocol: 'TCP' };
    return [
      apply('a', 'one', service([http])),
      apply('a', 'two', service([https])),
      shown(get('a')),
      apply('a', 'one', service([{ ...http, targetPort: 8080 }])),
      apply('a', 'two', service([])),
      get('a'),
      apply('a', 'two', service([http, http])),
      apply('a', 'two', service([{ name: 'bare', port: 99 }])),
      apply('a', 'one', service([http], { labels: { a: 'b' }, finalizers: ['example.com/a'] })),
      apply('a', 'one', service([http], { finalizers: ['example.com/b'] })),
      shown(get('a')),
      make('b'),
      apply('b', 'one', {
        apiVersion: 'v1',
        kind: 'Service',
        metadata: { name: 'b', labels: { c: 'd' } },
      }),
      shown(get('b')),
      put('b?fieldManager=putter', { spec: { sessionAffinity: 'ClientIP' } }, 12),
      shown(get('b')),
    ];
  },
  services: (namespace) => {
    const { make, patch, put, get } = asking('Service', namespace);
    const to = (spec: JsonObject): Question => patch('a', MERGE, { spec });
    return [
      make('a'),
      to({ clusterIP: '10.96.7.7' }),
      to({ clusterIP: null, clusterIPs: null }),
      to({ clusterIP: 'None' }),
      to({ type: 'NodePort' }),
      to({ type: 'ClusterIP' }),
      to({ type: 'LoadBalancer', externalTrafficPolicy: 'Local' }),
      to({ type: 'ClusterIP', externalTrafficPolicy: null, healthCheckNodePort: null }),
      to({ type: 'ExternalName', externalName: 'example.com' }),
      to({ type: 'ExternalName', externalName: 'example.com', clusterIP: null, clusterIPs: null }),
      to({ type: 'ClusterIP', externalName: null }),
      to({ ports: [{ port: 80 }, { port: 81 }] }),
      to({
        ports: [
          { port: 80, name: 'a' },
          { port: 80, name: 'b' },
        ],
      }),
      to({
        ports: [
          { port: 80, name: 'a' },
          { port: 80, name: 'b', protocol: 'UDP' },
        ],
      }),
      to({ ports: [{ port: 80, nodePort: 30_080 }] }),
      to({ type: 'NodePort', ports: [{ port: 80, nodePort: 30_080 }] }),
      to({ type: 'NodePort', ports: [{ port: 80, nodePort: 80 }] }),
      get('a'),
      make('b', { spec: { ports: [{ port: 80 }], type: 'NodePort' } }),
      patch('b', MERGE, { spec: { ports: [{ port: 80, nodePort: 30_080 }] } }),
      make('c', { spec: { ports: [{ port: 80 }], clusterIP: '10.96.9.9' } }),
      make('d', { spec: { ports: [{ port: 80 }], clusterIP: '10.96.9.9' } }),
      make('d', { spec: { ports: [{ port: 80 }], clusterIP: '10.9.9.9' } }),
      make('d', { spec: { ports: [{ port: 80 }], clusterIP: 'x' } }),
      put('c', { spec: { ports: [{ port: 81 }] } }),
      put('c', { metadata: { name: 'c' }, spec: { ports: [{ port: 81 }] } }),
      patch('c/status', MERGE, { status: { loadBalancer: { ingress: [{ ip: '1.2.3.4' }] } } }),
      patch('c/status', MERGE, { status: { loadBalancer: { ingress: [{ ip: 'x' }] } } }),
    ];
  },
};
