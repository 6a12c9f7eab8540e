// How long a costly input blocks a peer's event loop: the slowest answer to /livez, on a peer with a heap of 256 MB.
//
//   node dist/tests/bench/stalls.bench.js [--rounds 3] [--only WORD]

import { once } from 'node:events';
import { connect } from 'node:http2';
import { loadavg } from 'node:os';
import { setTimeout as delay } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { definition, DEFINITIONS, PARTIES, version } from '../actors/api/definition-fixture.ts';
import {
  CONFIG_MAPS,
  mapOf,
  PODS,
  startSmallHeapPeer,
  times,
  YAML,
  type Answer,
} from '../e2e/small-heap-peer.ts';

const { values: options } = parseArgs({
  options: { rounds: { type: 'string', default: '3' }, only: { type: 'string', default: '' } },
});
/** Controllers react after the answer. */
const AFTERMATH_MS = 1_500;

const INGRESSES = '/apis/networking.k8s.io/v1/namespaces/default/ingresses';
const APPLY = { 'content-type': 'application/apply-patch+yaml' };
const SQUARE = 'self.all(a, self.all(b, a <= b || b < a))';
const PARTY = {
  type: 'object',
  properties: {
    free: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true },
    checked: {
      type: 'array',
      maxItems: 250,
      items: { type: 'integer' },
      'x-kubernetes-validations': times(10, () => ({ rule: SQUARE })),
    },
  },
};

const peer = await startSmallHeapPeer();
const create = (path: string, name: string, fields: object): Promise<Answer> =>
  peer.ask('POST', path, { metadata: { name }, ...fields });
const party = (name: string, spec: object): Promise<Answer> =>
  create(PARTIES, name, { apiVersion: 'example.com/v1', kind: 'Party', spec });
const backend = { service: { name: 'web', port: { number: 80 } } };
const rule = (host: string): object => ({
  host,
  http: { paths: [{ path: '/', pathType: 'Prefix', backend }] },
});

const CASES: Readonly<Record<string, (name: string) => Promise<Answer>>> = {
  'nothing costly': (name) => create(CONFIG_MAPS, name, {}),
  'ConfigMap with a file of 1 MB': (name) =>
    create(CONFIG_MAPS, name, { data: { file: 'x'.repeat(1_000_000) } }),
  'ConfigMap with 2,000 keys': (name) => create(CONFIG_MAPS, name, { data: mapOf(2_000) }),
  'ConfigMap with 20,000 keys': (name) => create(CONFIG_MAPS, name, { data: mapOf(20_000) }),
  'the same in YAML': (name) => {
    const data = times(20_000, (i) => `  k${i}: v\n`).join('');
    return peer.ask('POST', CONFIG_MAPS, `metadata: {name: ${name}}\ndata:\n${data}`, YAML);
  },
  'the same by server-side apply': (name) => {
    const body = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name }, data: mapOf(20_000) };
    return peer.ask('PATCH', `${CONFIG_MAPS}/${name}?fieldManager=a`, body, APPLY);
  },
  'custom resource with 190,000 values': (name) =>
    party(name, { free: { list: times(19_000, () => ({ a: times(8, () => 1) })) } }),
  'pod with 15,000 variables': (name) => {
    const env = times(15_000, (i) => ({ name: `A${i}` }));
    const containers = [{ name: 'a', image: 'a', env }];
    return create(PODS, name, { spec: { containers, nodeSelector: { no: 'node' } } });
  },
  'CEL rules with half of their budget': (name) => party(name, { checked: times(250, (i) => i) }),
  'Ingress with 5,000 hosts': (name) =>
    create(INGRESSES, name, {
      spec: { rules: times(5_000, (i) => rule(`h${i}.${name}.example`)) },
    }),
};

const session = connect(peer.api, peer.credentials);

async function longestStallMs(work: Promise<unknown>): Promise<number> {
  const progress = { isOver: false };
  const over = work.then(() => delay(AFTERMATH_MS)).finally(() => (progress.isOver = true));
  let longestMs = 0;
  while (!progress.isOver) {
    const startMs = performance.now();
    await once(session.request({ ':path': '/livez' }).resume(), 'end');
    longestMs = Math.max(longestMs, performance.now() - startMs);
    await delay(2);
  }
  await over;
  return Math.round(longestMs);
}

try {
  await peer.ask('POST', DEFINITIONS, definition(version(PARTY)));
  await longestStallMs(delay(AFTERMATH_MS));
  for (const [at, [what, send]] of Object.entries(CASES).entries()) {
    if (!what.includes(options.only)) continue;
    const stalls: number[] = [];
    while (stalls.length < Number(options.rounds)) {
      const answer = send(`n${at}-${stalls.length}`);
      stalls.push(await longestStallMs(answer));
      const { code, text } = await answer;
      if (code >= 300) throw new Error(`${what}: ${text.slice(0, 300)}`);
    }
    console.log(`${what}: ${stalls.join(', ')} ms`);
  }
  console.log(`load ${loadavg()[0]}`);
} finally {
  session.destroy();
  await peer.stop();
}
