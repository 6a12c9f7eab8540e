// The limits on single objects and requests, on a real peer with a heap of 256 MB: at each, above it, and at ten times it.

import assert from 'node:assert/strict';
import { definition, DEFINITIONS, version } from '../actors/api/definition-fixture.ts';
import {
  CONFIG_MAPS,
  expectAnswer,
  PODS,
  REVIEWS,
  startSmallHeapPeer,
  times,
} from './small-heap-peer.ts';
import type { Answer, SmallHeapPeer } from './small-heap-peer.ts';
import { eventually } from '../until.ts';

interface Limit {
  readonly limit: number;
  readonly send: (size: number, name: string) => Promise<Answer>;
  /** The expected error message. */
  readonly words: RegExp;
}

const inDefault = (group: string, plural: string): string =>
  `${group}/namespaces/default/${plural}`;
const POLICIES = inDefault('/apis/networking.k8s.io/v1', 'networkpolicies');
const SERVICES = inDefault('/api/v1', 'services');
const ADMISSION = '/apis/admissionregistration.k8s.io/v1/validatingadmissionpolicies';
const container = { name: 'a', image: 'a', command: ['true'] };

describe('a peer with a heap of 256 MB', () => {
  let peer: SmallHeapPeer;
  before(async () => {
    peer = await startSmallHeapPeer();
    expectAnswer(await peer.ask('POST', CONFIG_MAPS, { metadata: { name: 'patched' } }), 201);
  });
  after(() => peer.stop());
  afterEach(async () => expectAnswer(await peer.ask('GET', '/livez'), 200));

  const create = (path: string, name: string, spec: object): Promise<Answer> =>
    peer.ask('POST', path, { metadata: { name }, spec });
  const policy = (name: string, expression: string): Promise<Answer> =>
    create(ADMISSION, name, {
      matchConstraints: {
        resourceRules: [
          {
            apiGroups: ['a.example'],
            apiVersions: ['v1'],
            operations: ['CREATE'],
            resources: ['a'],
          },
        ],
      },
      validations: [{ expression }],
    });

  const LIMITS: Readonly<Record<string, Limit>> = {
    'bytes of a body': {
      limit: 3 * 2 ** 20,
      send: (size) => peer.ask('POST', REVIEWS, '{}'.padEnd(size)),
      words: /3145728/,
    },
    'levels of a body': {
      limit: 64,
      send: (size) => peer.ask('POST', REVIEWS, `${'{"a":'.repeat(size)}1${'}'.repeat(size)}`),
      words: /more than 64 levels/,
    },
    'operations of a JSON patch': {
      limit: 10_000,
      send: (size) =>
        peer.ask(
          'PATCH',
          `${CONFIG_MAPS}/patched`,
          times(size, () => ({ op: 'add', path: '/data', value: null })),
          {
            'content-type': 'application/json-patch+json',
          },
        ),
      words: /10000|3145728/,
    },
    'containers of a pod': {
      limit: 250,
      send: (size, name) =>
        create(PODS, name, {
          containers: times(size, (i) => ({ ...container, name: `c${i}` })),
          nodeSelector: { no: 'node' },
        }),
      words: /at most 250/,
    },
    'rules of a NetworkPolicy': {
      limit: 1_000,
      send: (size, name) =>
        create(POLICIES, name, { ingress: times(size, (i) => ({ ports: [{ port: i + 1 }] })) }),
      words: /1000|20000 objects/,
    },
    'selectors of a NetworkPolicy': {
      limit: 1_000,
      send: (size, name) => {
        const from = times(size, (i) => ({ podSelector: { matchLabels: { a: `b${i}` } } }));
        return create(POLICIES, name, { ingress: [{ from }] });
      },
      words: /1000/,
    },
    'ports times external IPs of a Service, in hundreds': {
      limit: 200,
      send: (size, name) =>
        create(SERVICES, name, {
          ports: times(100, (i) => ({ name: `p${i}`, port: 20_000 + i })),
          externalIPs: times(size, (i) => `198.18.${i >> 8}.${i & 255}`),
        }),
      words: /20000/,
    },
    'characters of a cron schedule': {
      limit: 1_024,
      send: (size, name) =>
        create(inDefault('/apis/batch/v1', 'cronjobs'), name, {
          schedule: `${'1,'.repeat((size - 10) >> 1)}${size % 2 === 0 ? '10' : '1,1'} 1 1 1 *`,
          jobTemplate: {
            spec: { template: { spec: { containers: [container], restartPolicy: 'Never' } } },
          },
        }),
      words: /1024/,
    },
    'characters of a CEL expression': {
      limit: 100_000,
      send: (size, name) => policy(name, `'${'a'.repeat(size - 8)}' != ''`),
      words: /100000/,
    },
    'levels of a CEL expression': {
      limit: 249,
      send: (size, name) => policy(name, `${'('.repeat(size)}true${')'.repeat(size)}`),
      words: /250/,
    },
  };

  for (const [at, [what, { limit, send, words }]] of Object.entries(LIMITS).entries()) {
    it(`limits the ${what} to ${limit}`, async () => {
      const { code, text } = await send(limit, `at-${at}`);
      assert.ok(code < 300, text.slice(0, 500));
      for (const size of [limit + 1, 10 * limit]) {
        const refusal = await send(size, `over-${at}`);
        assert.ok(refusal.code >= 400 && refusal.code < 500, `${size}: ${refusal.code}`);
        assert.match(refusal.text, words);
      }
    });
  }

  it('leaves the cells of a printer column empty if its JSONPath has over 2,048 characters', async () => {
    const columns = [2_048, 2_049, 16_000].map((size) => ({
      name: `c${size}`,
      type: 'string',
      jsonPath: `.spec.${'a'.repeat(size - 6)}`,
    }));
    const open = version({ type: 'object', 'x-kubernetes-preserve-unknown-fields': true });
    const made = definition({ ...open, additionalPrinterColumns: columns });
    expectAnswer(await peer.ask('POST', DEFINITIONS, made), 201);
    const path = inDefault('/apis/example.com/v1', 'parties');
    const spec = Object.fromEntries(columns.map(({ jsonPath }) => [jsonPath.slice(6), 'x']));
    const party = { apiVersion: 'example.com/v1', kind: 'Party', metadata: { name: 'a' }, spec };
    expectAnswer(await peer.ask('POST', path, party), 201);
    const accept = 'application/json;as=Table;v=v1;g=meta.k8s.io';
    expectAnswer(
      await peer.ask('GET', path, undefined, { accept }),
      200,
      /"cells":\["a","x",null,null\]/,
    );
  });

  it('refuses to start a container whose variables expand to more than 8 MiB', async () => {
    const stateAfter = async (doublings: number): Promise<string> => {
      const env = times(doublings + 1, (i) => ({
        name: 'A',
        value: i === 0 ? 'x'.repeat(1_000) : '$(A)$(A)',
      }));
      const name = `doubled-${doublings}`;
      const spec = { containers: [{ ...container, env }], restartPolicy: 'Never' };
      expectAnswer(await create(PODS, name, spec), 201);
      const read = async (): Promise<string> => (await peer.ask('GET', `${PODS}/${name}`)).text;
      return eventually(read, (text) => /"terminated":\{"|"reason":"\w+Error"/.test(text));
    };
    assert.doesNotMatch(await stateAfter(11), /8 MiB/);
    assert.match(await stateAfter(14), /8 MiB/);
    assert.match(await stateAfter(100), /8 MiB/);
  });
});
