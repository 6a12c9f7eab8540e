// Handwritten scenarios: correct and incorrect requests that do not depend on a kind's fields.

import type { JsonObject } from '../../../actors/api/request/json-object.ts';
import { asking, APPLY, JSON_PATCH, MERGE, STRATEGIC, TABLE, type Story } from './asking.ts';
import { customStories } from './custom-stories.ts';
import { definitionStories } from './definition-stories.ts';
import { fieldStories } from './field-stories.ts';
import { patchStories } from './patch-stories.ts';
import type { Question, Scenario } from './question.ts';
import { named, subjectsOfTests, type Subject } from './subjects.ts';

const PARTIAL = 'application/json;as=PartialObjectMetadata;v=v1;g=meta.k8s.io';
const PARTIAL_LIST = 'application/json;as=PartialObjectMetadataList;v=v1;g=meta.k8s.io';

/** Every kind, from its creation to its end, in each shape that an answer may have. */
function life(subject: Subject, at: number): Story {
  return (namespace) => {
    const { all, get, list, remove } = asking(subject.kind, namespace);
    const name = `web-${namespace}`;
    const selected = `?labelSelector=scenario%3D${namespace}`;
    const body = named(subject, subject.bodies[at]!, name, namespace);
    return [
      { method: 'POST', target: `${all}?dryRun=All`, body },
      get(name),
      { method: 'POST', target: all, body },
      { method: 'POST', target: all, body },
      get(name),
      get(name, '', TABLE),
      list(selected, TABLE),
      list(selected),
      list(selected, PARTIAL_LIST),
      get(name, '', PARTIAL),
      { method: 'PUT', target: `${all}/${name}`, onAnswer: 4 },
      {
        method: 'PUT',
        target: `${all}/${name}`,
        onAnswer: 4,
        body: { metadata: { labels: { more: 'a' } } },
      },
      {
        method: 'PUT',
        target: `${all}/${name}`,
        onAnswer: 4,
        body: { metadata: { labels: { more: 'b' } } },
      },
      {
        method: 'PATCH',
        target: `${all}/${name}`,
        type: MERGE,
        body: { metadata: { annotations: { a: 'b' } } },
      },
      { method: 'PATCH', target: `${all}/${name}/status`, type: MERGE, body: { status: {} } },
      get(`${name}/status`),
      remove(name, { gracePeriodSeconds: 0 }),
      get(name),
    ];
  };
}

const lives = subjectsOfTests.flatMap((subject) =>
  subject.bodies.map(
    (_, at) => [`life-${subject.kind.toLowerCase()}-${at}`, life(subject, at)] as const,
  ),
);

const orphaned = { apiVersion: 'v1', kind: 'ConfigMap', name: 'owner', uid: 'u' };

const requests: Readonly<Record<string, Story>> = {
  names: (namespace) => {
    const { all, make, list } = asking('ConfigMap', namespace);
    const metadata = (fields: JsonObject): Question => make('x', { metadata: fields });
    return [
      metadata({}),
      metadata({ name: '' }),
      metadata({ name: 'Upper' }),
      metadata({ name: 'a..b' }),
      metadata({ name: 'a/b' }),
      metadata({ name: '..' }),
      metadata({ name: 'a%b' }),
      metadata({ name: 'x'.repeat(253) }),
      metadata({ name: 'x'.repeat(254) }),
      metadata({ name: 'a', namespace: 'other' }),
      metadata({ name: 'a', labels: { 'a b': 'c' } }),
      metadata({ name: 'a', labels: { a: 'b c' } }),
      metadata({ name: 'a', labels: { a: 'x'.repeat(64) } }),
      metadata({ name: 'a', annotations: { 'a b': 'c' } }),
      metadata({ name: 'a', annotations: { 'A/b': 'c d' } }),
      metadata({ name: 'a', finalizers: ['a'] }),
      metadata({ name: 'a', finalizers: ['example.com/a', 'example.com/a'] }),
      metadata({ name: 'b', ownerReferences: [{}] }),
      metadata({
        name: 'b',
        ownerReferences: [
          { ...orphaned, controller: true },
          { ...orphaned, uid: 'v', controller: true },
        ],
      }),
      metadata({ name: 'b', uid: 'mine', resourceVersion: '7' }),
      metadata({
        name: 'b',
        uid: 'mine',
        generation: 7,
        creationTimestamp: '2020-01-01T00:00:00Z',
      }),
      metadata({ name: 'c', deletionTimestamp: '2020-01-01T00:00:00Z' }),
      metadata({ generateName: 'Gen-' }),
      metadata({ generateName: 'gen-', name: 'given' }),
      { method: 'POST', target: all, body: [] },
      { method: 'POST', target: `${all}/a`, body: {} },
      list(),
    ];
  },
  bodies: (namespace) => {
    const { all, good } = asking('ConfigMap', namespace);
    const post = (body: unknown, type?: string): Question => ({
      method: 'POST',
      target: all,
      body,
      ...(type === undefined ? {} : { type }),
    });
    return [
      post('{'),
      post(''),
      post('null'),
      post('[]'),
      post('"text"'),
      post('{"a": 1} {"b": 2}'),
      post(good('a'), 'text/plain'),
      post(good('a'), 'application/xml'),
      post('metadata:\n  name: yaml\ndata:\n  a: b\n', 'application/yaml'),
      post('metadata: [\n', 'application/yaml'),
      post({ ...good('b'), kind: 'Secret' }),
      post({ ...good('b'), apiVersion: 'v2' }),
      post({ ...good('b'), apiVersion: 'apps/v1' }),
      post({ metadata: { name: 'bare' } }),
      post({ ...good('c'), data: { a: 1 } }),
      post({ ...good('c'), data: ['a'] }),
      post({ ...good('c'), data: { a: null } }),
      post({ ...good('d'), data: null }),
      post({ ...good('e'), metadata: 'x' }),
      post({ ...good('f'), metadata: { name: 7 } }),
      { method: 'PATCH', target: `${all}/bare`, body: {}, type: 'application/json' },
      { method: 'PATCH', target: `${all}/bare`, body: '{', type: MERGE },
      { method: 'PATCH', target: `${all}/bare`, body: [], type: MERGE },
      { method: 'PATCH', target: `${all}/bare`, body: '{', type: STRATEGIC },
      { method: 'PATCH', target: `${all}/bare`, body: {}, type: JSON_PATCH },
      { method: 'PATCH', target: `${all}/bare`, body: '{', type: JSON_PATCH },
      { method: 'PATCH', target: `${all}/bare?fieldManager=a`, body: 'a: [', type: APPLY },
      { method: 'PATCH', target: `${all}/none`, body: {}, type: MERGE },
    ];
  },
  paths: (namespace) => {
    const { all, good } = asking('ConfigMap', namespace);
    const ask = (method: Question['method'], target: string, body?: unknown): Question => ({
      method,
      target,
      ...(body === undefined ? {} : { body }),
    });
    return [
      ask('GET', '/api/v1/nothing'),
      ask('GET', '/apis/nothing/v1'),
      ask('GET', '/apis/apps/v7/deployments'),
      ask('GET', `/api/v1/namespaces/${namespace}/nodes`),
      ask('GET', `${all}/none`),
      ask('GET', `${all}/none/status`),
      ask('GET', `/apis/apps/v1/namespaces/${namespace}/deployments/none/status`),
      ask('GET', `/apis/apps/v1/namespaces/${namespace}/deployments/none/scale`),
      ask('GET', `/apis/apps/v1/namespaces/${namespace}/daemonsets/none/scale`),
      ask('POST', `/api/v1/configmaps`, good('a')),
      ask('PUT', all, good('a')),
      ask('PUT', `${all}/a`, good('a')),
      ask('PUT', `${all}/b`, good('a')),
      ask('POST', `/api/v1/namespaces/none-${namespace}/configmaps`, { metadata: { name: 'a' } }),
      ask('GET', `/api/v1/namespaces/none-${namespace}/configmaps`),
      ask('DELETE', `${all}/none`),
      ask('DELETE', '/api/v1/configmaps'),
      ask('DELETE', '/api/v1/namespaces'),
      ask('GET', `/api/v1/namespaces/${namespace}/pods/none/log`),
      ask('POST', `/api/v1/namespaces/${namespace}/pods/none/eviction`, {
        metadata: { name: 'none' },
      }),
    ];
  },
  selectors: (namespace) => {
    const { make, list } = asking('ConfigMap', namespace);
    const pods = asking('Pod', namespace);
    const labelled = (name: string, labels: JsonObject): Question =>
      make(name, { metadata: { name, labels } });
    const by = (selector: string): Question =>
      list(`?labelSelector=${encodeURIComponent(selector)}`);
    const field = (selector: string): Question =>
      list(`?fieldSelector=${encodeURIComponent(selector)}`);
    const ofPods = (selector: string): Question =>
      pods.list(`?fieldSelector=${encodeURIComponent(selector)}`);
    return [
      labelled('a', { app: 'web', tier: 'front' }),
      labelled('b', { app: 'web' }),
      labelled('c', { app: 'db', n: '5' }),
      labelled('d', {}),
      ...[
        'app=web',
        'app==web',
        'app!=web',
        'app',
        '!app',
        'app in (web,db)',
        'app notin (web)',
      ].map(by),
      ...[
        'app=web,tier',
        'app=',
        'n>4',
        'n<4',
        'n>x',
        'app in ()',
        'app=web,',
        ',',
        'app=a b',
        '(',
        'a b',
      ].map(by),
      ...[
        'metadata.name=a',
        'metadata.name!=a',
        `metadata.namespace=${namespace}`,
        'metadata.name=a,metadata.name=b',
      ].map(field),
      ...['data.a=1', 'metadata.name', 'metadata.labels.app=web', '=a'].map(field),
      pods.make('p'),
      ...[
        'spec.nodeName=',
        'status.phase=Pending',
        'status.phase!=Pending',
        'spec.restartPolicy=Always',
      ].map(ofPods),
      ...[
        'spec.schedulerName=default-scheduler',
        'status.podIP=',
        'spec.hostNetwork=true',
        'spec.serviceAccountName=',
      ].map(ofPods),
    ];
  },
  lists: (namespace) => {
    const { make, list, get } = asking('ConfigMap', namespace);
    return [
      ...['a', 'b', 'c'].map((name) => make(name)),
      list('?limit=2'),
      list('?limit=2&continue=<continue of 3>'),
      list('?limit=2&continue=<continue of 3>&resourceVersion=1'),
      list('?continue=nonsense'),
      list('?limit=-1'),
      list('?limit=x'),
      list('?resourceVersion=0'),
      list('?resourceVersion=<resourceVersion of 1>'),
      list('?resourceVersion=<resourceVersion of 1>&resourceVersionMatch=Exact'),
      list('?resourceVersion=<resourceVersion of 1>&resourceVersionMatch=NotOlderThan'),
      list('?resourceVersion=0&resourceVersionMatch=Exact'),
      list('?resourceVersionMatch=Exact'),
      list('?resourceVersion=1&resourceVersionMatch=Sometimes'),
      list('?resourceVersion=x'),
      list('?limit=1&resourceVersion=0'),
      get('a', '?resourceVersion=0'),
      get('a', '?resourceVersion=<resourceVersion of 1>'),
      get('a', '?resourceVersion=x'),
      list('', 'application/xml'),
      list('', 'application/xml, */*'),
      list('', 'application/json;as=Table;v=v1;g=nothing'),
      list('?includeObject=None', TABLE),
      list('?includeObject=Object', TABLE),
      list('?includeObject=Some', TABLE),
    ];
  },
  conflicts: (namespace) => {
    const { make, put, get, patch } = asking('ConfigMap', namespace);
    return [
      make('a'),
      put('a', { data: { a: '1' } }, 0),
      put('a', { data: { a: '2' } }, 0),
      put('a', { data: { a: '2' }, metadata: { resourceVersion: null } }, 0),
      put('a', { metadata: { uid: 'other' } }, 3),
      put('a', { metadata: { resourceVersion: 'x' } }, 3),
      put('b', {}, 3),
      put('a', { metadata: { namespace: 'other' } }, 3),
      put('a', { metadata: { name: null } }, 3),
      patch('a', MERGE, {
        metadata: { resourceVersion: '<resourceVersion of 0>' },
        data: { b: '1' },
      }),
      patch('a', MERGE, { metadata: { uid: 'other' }, data: { b: '1' } }),
      patch('a', MERGE, { metadata: { name: 'other' } }),
      patch('a', MERGE, { metadata: { creationTimestamp: null, generation: 9 } }),
      patch('a', MERGE, { kind: 'Secret' }),
      patch('a', MERGE, { apiVersion: 'v2' }),
      patch('a', MERGE, { metadata: null }),
      get('a'),
      make('frozen', { immutable: true }),
      patch('frozen', MERGE, { data: { a: 'changed' } }),
      patch('frozen', MERGE, { immutable: false }),
      patch('frozen', MERGE, { metadata: { labels: { a: 'b' } } }),
    ];
  },
  deletions: (namespace) => {
    const { all, make, remove, get, patch, list } = asking('ConfigMap', namespace);
    const held = (name: string): Question =>
      make(name, { metadata: { name, finalizers: ['example.com/hold'] } });
    return [
      make('a'),
      remove('a', { preconditions: { uid: 'other' } }),
      remove('a', { preconditions: { resourceVersion: '1' } }),
      remove('a', { dryRun: ['All'] }),
      remove('a', { dryRun: ['Some'] }),
      remove('a', { propagationPolicy: 'Sometimes' }),
      remove('a', { propagationPolicy: 'Orphan', orphanDependents: true }),
      remove('a', {
        kind: 'DeleteOptions',
        apiVersion: 'v1',
        preconditions: { uid: '<uid of 0>' },
      }),
      get('a'),
      held('b'),
      remove('b'),
      get('b'),
      remove('b'),
      patch('b', MERGE, { metadata: { finalizers: ['example.com/hold', 'example.com/more'] } }),
      patch('b', MERGE, { data: { still: 'here' } }),
      patch('b', MERGE, { metadata: { finalizers: null } }),
      get('b'),
      make('c'),
      { method: 'DELETE', target: `${all}/c?propagationPolicy=Foreground` },
      get('c'),
      make('d'),
      { method: 'DELETE', target: `${all}/d?propagationPolicy=Orphan` },
      get('d'),
      make('e', { metadata: { name: 'e', labels: { gone: 'soon' } } }),
      make('f'),
      { method: 'DELETE', target: `${all}?labelSelector=gone%3Dsoon` },
      list(),
      { method: 'DELETE', target: `${all}?dryRun=All` },
      { method: 'DELETE', target: all },
      list(),
    ];
  },
  pods: (namespace) => {
    const { all, make, get, remove, patch, put } = asking('Pod', namespace);
    const bound = {
      apiVersion: 'v1',
      kind: 'Pod',
      spec: { nodeName: 'n1', containers: [{ name: 'c', image: 'x' }] },
    };
    return [
      make('a'),
      patch('a', STRATEGIC, { spec: { containers: [{ name: 'c', image: 'y' }] } }),
      patch('a', STRATEGIC, { spec: { containers: [{ name: 'new', image: 'y' }] } }),
      patch('a', STRATEGIC, { spec: { activeDeadlineSeconds: 5 } }),
      patch('a', STRATEGIC, { spec: { activeDeadlineSeconds: 9 } }),
      patch('a', STRATEGIC, { spec: { activeDeadlineSeconds: 0 } }),
      patch('a', STRATEGIC, { spec: { nodeName: 'n1' } }),
      patch('a', STRATEGIC, { spec: { tolerations: [{ key: 'b', operator: 'Exists' }] } }),
      patch('a', STRATEGIC, { spec: { terminationGracePeriodSeconds: 5 } }),
      patch('a/status', STRATEGIC, {
        status: {
          phase: 'Running',
          podIP: '10.0.0.9',
          conditions: [{ type: 'Ready', status: 'True' }],
        },
      }),
      patch('a/status', STRATEGIC, { status: { conditions: [{ type: 'Other', status: 'True' }] } }),
      patch('a/status', STRATEGIC, {
        status: { conditions: [{ type: 'Ready', $patch: 'delete' }] },
      }),
      patch('a/status', MERGE, {
        spec: { nodeName: 'n2' },
        metadata: { labels: { by: 'status' } },
      }),
      get('a'),
      {
        method: 'POST',
        target: `${all}/a/eviction`,
        body: { apiVersion: 'policy/v1beta1', kind: 'Eviction', metadata: { name: 'b' } },
      },
      remove('a'),
      get('a'),
      make('b', { spec: bound.spec }),
      remove('b'),
      get('b'),
      remove('b', { gracePeriodSeconds: 5 }),
      remove('b', { gracePeriodSeconds: 60 }),
      get('b'),
      remove('b', { gracePeriodSeconds: 0 }),
      get('b'),
      make('c', { spec: { ...bound.spec, terminationGracePeriodSeconds: 0 } }),
      put('c', { spec: { hostname: 'x' } }, 25),
      remove('c'),
      get('c'),
    ];
  },
  scales: (namespace) =>
    (['Deployment', 'ReplicaSet', 'ReplicationController', 'StatefulSet'] as const).flatMap(
      (kind, at) => {
        const { make, get, patch, put } = asking(kind, namespace);
        const first = at * 11;
        return [
          make('a'),
          get('a/scale'),
          patch('a/scale', MERGE, { spec: { replicas: 3 } }),
          patch('a/scale', MERGE, { spec: { replicas: -1 } }),
          patch('a/scale', MERGE, { spec: { replicas: 'x' } }),
          put('a/scale', { spec: { replicas: 5 } }, first + 1),
          put('a/scale', { spec: { replicas: 5 } }, first + 2),
          put('a/scale', { spec: {} }, first + 2),
          patch('a/scale', MERGE, { metadata: { name: 'b' } }),
          get('a'),
          get('none/scale'),
        ];
      },
    ),
};

/** All of them, each in a namespace of its own name. */
export const stories: readonly Scenario[] = [
  ...lives,
  ...Object.entries(requests),
  ...Object.entries(patchStories),
  ...Object.entries(fieldStories),
  ...Object.entries(definitionStories),
  ...Object.entries(customStories),
].map(([name, story]) => ({ name, questions: story(name) }));
