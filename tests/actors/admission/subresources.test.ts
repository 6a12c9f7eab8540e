// Connections, evictions, bindings and tokens are not stored objects, but webhooks and policies still see them.

import assert from 'node:assert/strict';
import type { JsonObject } from '../../../actors/api/request/json-object.ts';
import { bodyOf } from '../../../actors/api/request/api-request.ts';
import { createFakeStreams, type FakeStreams } from '../api/fake-streams.ts';
import { ADMIN_TOKEN, as, pod, request } from '../api/api-fixture.ts';
import { createAdmissionFixture, patchOf, ruleFor, webhook } from './admission-fixture.ts';
import type { AdmissionFixture, TestHook } from './admission-fixture.ts';

const PODS = '/api/v1/namespaces/default/pods';
const ACCOUNTS = '/api/v1/namespaces/default/serviceaccounts';
const [MUTATING, VALIDATING] = ['mutatingwebhookconfigurations', 'validatingwebhookconfigurations'];
const UPGRADE = { upgrade: 'websocket', 'sec-websocket-protocol': 'v5.channel.k8s.io' };

interface Made extends AdmissionFixture {
  /** What the webhook was asked, in order. */
  readonly seen: JsonObject[];
  readonly streams: FakeStreams;
  readonly upgrade: (target: string) => ReturnType<AdmissionFixture['gateway']['upgrade']>;
}

/** With pod `a` on node `n1`, and a webhook that sees all subresources of pods and accounts. */
async function make(hook: TestHook, plural = VALIDATING): Promise<Made> {
  const seen: JsonObject[] = [];
  const hooks: Readonly<Record<string, TestHook>> = {
    'all.example.com': (asked) => {
      seen.push(asked);
      return hook(asked);
    },
  };
  const streams = createFakeStreams();
  const fixture = await createAdmissionFixture(hooks, { streams });
  const { json, configure, gateway } = fixture;
  const room = {
    metadata: { name: 'n1' },
    status: { allocatable: { cpu: '2', memory: '2Gi', pods: '9' } },
  };
  await json('POST', '/api/v1/nodes', room);
  await json('PUT', '/api/v1/nodes/n1/status', room);
  const { spec } = pod('a');
  await json('POST', PODS, pod('a', { spec: { ...(spec as JsonObject), nodeName: 'n1' } }));
  await json('POST', PODS, pod('free'));
  await json('POST', ACCOUNTS, { metadata: { name: 'robot' } });
  const rules = [
    ruleFor('pods', '*'),
    ruleFor('pods/*', '*'),
    ruleFor('services/proxy', 'CONNECT'),
    ruleFor('serviceaccounts/token', 'CREATE'),
  ];
  await configure(plural, 'all', { webhooks: [webhook('all.example.com', { rules })] });
  const upgrade: Made['upgrade'] = (target) => {
    const headers = { ...as(ADMIN_TOKEN), ...UPGRADE };
    return gateway.upgrade(request('GET', target, undefined, headers));
  };
  return { ...fixture, seen, streams, upgrade };
}

/** The parts that differ between requests. */
const partsOf = ({ operation, name, resource, subResource, kind, object, options }: JsonObject) => [
  `${String(operation)} ${(resource as JsonObject)['resource'] as string}/${String(subResource)} ${String(name)}`,
  (kind as JsonObject)['kind'],
  object,
  options,
];

describe('a connection', () => {
  const refused = { allowed: false, status: { code: 403, message: 'nobody enters' } };

  it('is shown with its options, and refused before anything runs', async () => {
    const { upgrade, ask, seen } = await make(() => refused);
    const outcomes = [
      await upgrade(`${PODS}/a/exec?command=sh&command=-c&stdin=true&tty=false&stdout=1`),
      await upgrade(`${PODS}/a/attach?container=main&stdout=true`),
      await upgrade(`${PODS}/a/portforward?ports=80,81`),
      await upgrade(`${PODS}/a:8080/proxy/x/y?command=mine`),
    ];
    const answers = outcomes.map((one) => (one.type === 'refused' ? one.response : undefined));
    answers.push(await ask('GET', '/api/v1/namespaces/default/services/https:web:443/proxy/'));
    const words = 'admission webhook "all.example.com" denied the request: nobody enters';
    for (const answer of answers) {
      assert.equal(answer?.status, 403);
      assert.equal((bodyOf(answer) as JsonObject)['message'], words);
    }
    const object = (kind: string, more: JsonObject) => ({ apiVersion: 'v1', kind, ...more });
    const exec = { stdin: true, stdout: true, command: ['sh', '-c'] };
    const [attach, forward] = [{ stdout: true, container: 'main' }, { ports: [80, 81] }];
    assert.deepEqual(seen.map(partsOf), [
      ['CONNECT pods/exec a', 'PodExecOptions', object('PodExecOptions', exec), null],
      ['CONNECT pods/attach a', 'PodAttachOptions', object('PodAttachOptions', attach), null],
      [
        'CONNECT pods/portforward a',
        'PodPortForwardOptions',
        object('PodPortForwardOptions', forward),
        null,
      ],
      [
        'CONNECT pods/proxy a:8080',
        'PodProxyOptions',
        object('PodProxyOptions', { path: '/x/y' }),
        null,
      ],
      [
        'CONNECT services/proxy https:web:443',
        'ServiceProxyOptions',
        object('ServiceProxyOptions', { path: '/' }),
        null,
      ],
    ]);
  });

  it('is made as a webhook changes it', async () => {
    const command = ['safe', 'a b&c'];
    const patch = patchOf([{ op: 'replace', path: '/command', value: command }]);
    const { upgrade, streams } = await make(() => patch, MUTATING);
    const next = streams.nextCommand();
    const made = await upgrade(`${PODS}/a/exec?command=sh&stdout=true`);
    assert.equal(made.type, 'command', JSON.stringify(made));
    const { options } = await next;
    assert.deepEqual(options, { container: 'main', command, stdin: false, tty: false });
  });

  it('is checked by policies', async () => {
    const { upgrade, configure } = await make(() => ({ allowed: true }));
    await configure('validatingadmissionpolicies', 'no-shell', {
      spec: {
        matchConstraints: { resourceRules: [ruleFor('pods/exec', 'CONNECT')] },
        validations: [{ expression: '!("sh" in object.command)', message: 'no shells' }],
      },
    });
    await configure('validatingadmissionpolicybindings', 'no-shell', {
      spec: { policyName: 'no-shell', validationActions: ['Deny'] },
    });
    assert.equal((await upgrade(`${PODS}/a/exec?command=ls&stdout=true`)).type, 'command');
    const shell = await upgrade(`${PODS}/a/exec?command=sh&stdout=true`);
    assert.ok(shell.type === 'refused');
    assert.match(String((bodyOf(shell.response) as JsonObject)['message']), /no shells$/);
  });
});

describe('an object that is posted to a subresource', () => {
  const bodies: readonly (readonly [string, JsonObject, string, JsonObject])[] = [
    [`${PODS}/a/eviction`, { metadata: { name: 'a' } }, 'policy/v1 Eviction', {}],
    [
      `${PODS}/free/binding`,
      { target: { kind: 'Node', name: 'n1' } },
      'v1 Binding',
      { target: { kind: 'Node', name: 'n1' } },
    ],
    [
      `${ACCOUNTS}/robot/token`,
      {},
      'authentication.k8s.io/v1 TokenRequest',
      {
        spec: {
          audiences: ['https://kubernetes.default.svc.cluster.local'],
          expirationSeconds: 3_600,
        },
      },
    ],
  ];

  for (const [target, body, type, more] of bodies) {
    const kind = type.split(' ')[1]!;
    it(`is shown as its ${kind} with its defaults, and can be refused`, async () => {
      let allowed = false;
      const { json, asked, seen } = await make(() => ({ allowed }));
      const refused = await json('POST', target, body);
      assert.match(String(refused['message']), /denied the request without explanation$/);
      const name = target.split('/').at(-2)!;
      const [apiVersion] = type.split(' ');
      const metadata = { name, namespace: 'default' };
      assert.deepEqual(seen[0]!['object'], { apiVersion, kind, metadata, ...more });
      assert.equal((seen[0]!['kind'] as JsonObject)['kind'], kind);
      allowed = true;
      const done = await json('POST', target, body);
      assert.equal(done['code'] ?? 201, 201, JSON.stringify(done));
      assert.equal(asked.length, 2, 'nobody is asked about the write that follows from it');
    });
  }

  it('is done as a webhook changes it', async () => {
    const { json } = await make(
      () => patchOf([{ op: 'replace', path: '/spec/expirationSeconds', value: 600 }]),
      MUTATING,
    );
    const token = await json('POST', `${ACCOUNTS}/robot/token`, {});
    assert.equal((token['spec'] as JsonObject)['expirationSeconds'], 600);
  });
});
