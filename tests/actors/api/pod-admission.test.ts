// What a namespace and the cluster make of new pods and other objects, and how they refuse them.

import assert from 'node:assert/strict';
import type { JsonObject } from '../../../actors/api/request/json-object.ts';
import { createFixture, pod, type Fixture } from './api-fixture.ts';

const HOME = '/api/v1/namespaces/default';

const withSpec = (name: string, spec: JsonObject): JsonObject => {
  const made = pod(name);
  return { ...made, spec: { ...(made['spec'] as JsonObject), ...spec } };
};

const asking = (name: string, resources: JsonObject): JsonObject =>
  withSpec(name, {
    containers: [{ name: 'main', image: 'none', command: ['sleep', '1'], resources }],
  });

const specOf = (object: JsonObject): JsonObject => {
  assert.equal(object['kind'], 'Pod', JSON.stringify(object));
  return object['spec'] as JsonObject;
};

const refusal = ({ code, message }: JsonObject): string => {
  assert.equal(code, 403, JSON.stringify(message));
  return String(message);
};

async function made(fixture: Fixture, path: string, object: JsonObject): Promise<JsonObject> {
  const answer = await fixture.json('POST', path, object);
  assert.notEqual(answer['kind'], 'Status', JSON.stringify(answer));
  return answer;
}

describe('a new pod', () => {
  it('has the account of its namespace, and no other that is not there', async () => {
    const { json } = await createFixture();
    const spec = specOf(await json('POST', `${HOME}/pods`, pod('a')));
    assert.equal(spec['serviceAccountName'], 'default');
    assert.equal(spec['volumes'], undefined, 'no token where no engine could mount it');
    const refused = await json('POST', `${HOME}/pods`, withSpec('b', { serviceAccountName: 'x' }));
    assert.equal(
      refusal(refused),
      'pods "b" is forbidden: error looking up service account default/x: serviceaccount "x" not found',
    );
  });

  it('gets a token where containers have their own file system, unless it opts out', async () => {
    const fixture = await createFixture();
    const { json } = fixture;
    const annotations = { 'skein.dev/drivers': 'cri' };
    await made(fixture, '/api/v1/nodes', { metadata: { name: 'n1', annotations } });
    const spec = specOf(await json('POST', `${HOME}/pods`, pod('a')));
    const [volume] = spec['volumes'] as JsonObject[];
    assert.match(String(volume!['name']), /^kube-api-access-[a-z0-9]{5}$/);
    const [container] = spec['containers'] as JsonObject[];
    assert.deepEqual(container!['volumeMounts'], [
      {
        name: volume!['name'],
        readOnly: true,
        mountPath: '/var/run/secrets/kubernetes.io/serviceaccount',
      },
    ]);
    const without = withSpec('b', { automountServiceAccountToken: false });
    assert.equal(specOf(await json('POST', `${HOME}/pods`, without))['volumes'], undefined);
    const account = { metadata: { name: 'quiet' }, automountServiceAccountToken: false };
    await made(fixture, `${HOME}/serviceaccounts`, account);
    const quiet = withSpec('c', { serviceAccountName: 'quiet' });
    assert.equal(specOf(await json('POST', `${HOME}/pods`, quiet))['volumes'], undefined);
  });

  it('gets the priority of its class', async () => {
    const fixture = await createFixture();
    const { json } = fixture;
    const classes = '/apis/scheduling.k8s.io/v1/priorityclasses';
    assert.equal(specOf(await json('POST', `${HOME}/pods`, pod('plain')))['priority'], 0);
    await made(fixture, classes, {
      metadata: { name: 'high' },
      value: 1000,
      preemptionPolicy: 'Never',
    });
    await made(fixture, classes, { metadata: { name: 'usual' }, value: 7, globalDefault: true });
    const second = { metadata: { name: 'more' }, value: 8, globalDefault: true };
    assert.match(
      refusal(await json('POST', classes, second)),
      /usual is already marked as default/,
    );
    const high = specOf(
      await json('POST', `${HOME}/pods`, withSpec('a', { priorityClassName: 'high' })),
    );
    assert.deepEqual([high['priority'], high['preemptionPolicy']], [1000, 'Never']);
    const usual = specOf(await json('POST', `${HOME}/pods`, pod('b')));
    assert.deepEqual([usual['priority'], usual['priorityClassName']], [7, 'usual']);
    const none = await json('POST', `${HOME}/pods`, withSpec('c', { priorityClassName: 'none' }));
    assert.equal(refusal(none), 'pods "c" is forbidden: no PriorityClass with name none was found');
    const own = withSpec('d', { priorityClassName: 'high', priority: 5 });
    assert.match(
      refusal(await json('POST', `${HOME}/pods`, own)),
      /\(5\) must not be provided in pod spec/,
    );
  });

  it('gets the default requests of its namespace, within its bounds', async () => {
    const fixture = await createFixture();
    const { json } = fixture;
    const item = {
      type: 'Container',
      default: { cpu: '200m' },
      defaultRequest: { cpu: '100m' },
      max: { cpu: '1' },
    };
    await made(fixture, `${HOME}/limitranges`, {
      metadata: { name: 'l' },
      spec: { limits: [item] },
    });
    const filled = await json('POST', `${HOME}/pods`, pod('a'));
    const [container] = specOf(filled)['containers'] as JsonObject[];
    assert.deepEqual(container!['resources'], {
      requests: { cpu: '100m' },
      limits: { cpu: '200m' },
    });
    assert.equal((filled['status'] as JsonObject)['qosClass'], 'Burstable');
    const large = asking('b', { limits: { cpu: '2' } });
    assert.equal(
      refusal(await json('POST', `${HOME}/pods`, large)),
      'pods "b" is forbidden: maximum cpu usage per Container is 1, but limit is 2',
    );
    // It would ask for more than it may use.
    const unfit = await json('POST', `${HOME}/pods`, asking('c', { requests: { cpu: '500m' } }));
    assert.deepEqual(
      [unfit['code'], unfit['message']],
      [
        422,
        'Pod "c" is invalid: spec.containers[0].resources.requests: ' +
          'Invalid value: "500m": must be less than or equal to cpu limit of 200m',
      ],
    );
  });

  it('gets the overhead of its RuntimeClass', async () => {
    const fixture = await createFixture();
    const { json } = fixture;
    const overhead = { podFixed: { cpu: '250m' } };
    const runtime = { metadata: { name: 'vm' }, handler: 'vm', overhead };
    await made(fixture, '/apis/node.k8s.io/v1/runtimeclasses', runtime);
    const spec = specOf(
      await json('POST', `${HOME}/pods`, withSpec('a', { runtimeClassName: 'vm' })),
    );
    assert.deepEqual(spec['overhead'], { cpu: '250m' });
    const none = await json('POST', `${HOME}/pods`, withSpec('b', { runtimeClassName: 'x' }));
    assert.equal(refusal(none), 'pods "b" is forbidden: pod rejected: RuntimeClass "x" not found');
    const own = await json('POST', `${HOME}/pods`, withSpec('c', { overhead: {} }));
    assert.equal(
      refusal(own),
      'pods "c" is forbidden: pod rejected: Pod Overhead set without corresponding RuntimeClass defined Overhead',
    );
  });
});

describe('a quota', () => {
  it('is never overrun, however many ask at once at however many peers', async () => {
    const fixture = await createFixture();
    const other = await createFixture({ store: fixture.store });
    const hard = { pods: '10', 'requests.cpu': '1', 'count/configmaps': '1' };
    await made(fixture, `${HOME}/resourcequotas`, { metadata: { name: 'q' }, spec: { hard } });
    const silent = await fixture.json('POST', `${HOME}/pods`, pod('silent'));
    assert.equal(
      refusal(silent),
      'pods "silent" is forbidden: failed quota: q: must specify requests.cpu for: main',
    );
    const answers = await Promise.all(
      Array.from({ length: 24 }, (_, at) => {
        const { json } = at % 2 === 0 ? fixture : other;
        return json('POST', `${HOME}/pods`, asking(`p${at}`, { requests: { cpu: '200m' } }));
      }),
    );
    assert.equal(answers.filter(({ kind }) => kind === 'Pod').length, 5);
    const { status } = await fixture.json('GET', `${HOME}/resourcequotas/q`);
    const { used } = status as JsonObject;
    assert.deepEqual(used, { pods: '5', 'requests.cpu': '1', 'count/configmaps': '0' });
    const late = await other.json(
      'POST',
      `${HOME}/pods`,
      asking('late', { requests: { cpu: '1m' } }),
    );
    assert.equal(
      refusal(late),
      'pods "late" is forbidden: exceeded quota: q, requested: requests.cpu=1m, used: requests.cpu=1, limited: requests.cpu=1',
    );
    await made(fixture, `${HOME}/configmaps`, { metadata: { name: 'one' } });
    const second = await other.json('POST', `${HOME}/configmaps`, { metadata: { name: 'two' } });
    assert.match(refusal(second), /exceeded quota: q, requested: count\/configmaps=1/);
  });
});
