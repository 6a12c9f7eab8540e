// The DNS server's responses, query by query, including those to malformed queries.

import assert from 'node:assert/strict';
import { decode, encode, type Answer, type Packet, type Question } from 'dns-packet';
import * as fc from 'fast-check';
import type { ObjectView } from '../../../../../actors/objects/objects.ts';
import { createDnsServer } from '../../../../../actors/node/routing/dns/dns-server.ts';
import { view } from './cluster-zone.ts';

const RCODES = ['NOERROR', 'FORMERR', 'SERVFAIL', 'NXDOMAIN', 'NOTIMP', 'REFUSED'];
const EXTERNAL: Answer = { type: 'A', name: 'www.example.com', ttl: 60, data: '192.0.2.80' };

/** Stands for the machine's resolver: knows one name. */
const forward = (question: Buffer): Promise<Buffer | undefined> => {
  const { id = 0, questions = [] } = decode(question);
  const [asked] = questions;
  if (asked?.name === 'silent.example') return Promise.resolve(undefined);
  const answers = asked?.name === EXTERNAL.name && asked.type === 'A' ? [EXTERNAL] : [];
  return Promise.resolve(encode({ type: 'response', id, questions, answers }));
};
const COMPOSE_CLIENT = '10.244.1.9';
const serverOf = (seen: ObjectView, ask = forward) =>
  createDnsServer({
    ranges: () => ['10.96.0.0/12', 'fd00:96::/108'],
    view: seen,
    forwarderFor: () => ask,
    bareNamespaceOf: (client) => (client === COMPOSE_CLIENT ? 'default' : undefined),
  });
const answer = serverOf(view);

const printData = (record: Answer): string => {
  if (record.type === 'SRV') return `${record.data.port} ${record.data.target}`;
  if (record.type === 'SOA') return record.data.mname;
  return record.type === 'TXT' ? String(record.data) : String((record as { data: unknown }).data);
};

const CLIENT = '10.244.1.2';

async function ask(name: string, type: Question['type'], over: Partial<Packet> = {}) {
  const question = encode({ type: 'query', id: 4, questions: [{ name, type }], ...over });
  const reply = (await answer(question, true, CLIENT))!;
  const { answers = [], authorities = [], questions = [] } = decode(reply);
  assert.deepEqual(
    questions.map((one) => one.name),
    [name],
  );
  return {
    said: [
      RCODES[reply.readUInt16BE(2) & 0xf]!,
      ...answers.map((record) => `${record.type} ${printData(record)}`),
    ].join(', '),
    authority: authorities.map((record) => `${record.type} ${record.name}`).join(),
  };
}

describe('a name without the search list', () => {
  const addressesFor = async (client: string, name: string): Promise<readonly string[]> => {
    const question = encode({ type: 'query', id: 4, questions: [{ name, type: 'A' }] });
    return (decode((await answer(question, true, client))!).answers ?? []).map(printData);
  };

  it("is a Service of a Compose pod's namespace, and of no other pod's", async () => {
    assert.deepEqual(await addressesFor(COMPOSE_CLIENT, 'web'), ['10.96.7.7']);
    assert.deepEqual(await addressesFor(CLIENT, 'web'), []);
  });

  it('is forwarded if no Service has it', async () => {
    assert.deepEqual(await addressesFor(COMPOSE_CLIENT, 'www.example.com'), ['192.0.2.80']);
  });
});

describe('names of the cluster', () => {
  const table: readonly (readonly [string, Question['type'], string])[] = [
    ['web.default.svc.cluster.local', 'A', 'NOERROR, A 10.96.7.7'],
    ['WEB.default.SVC.cluster.local', 'A', 'NOERROR, A 10.96.7.7'],
    ['web.default.svc.cluster.local', 'AAAA', 'NOERROR'],
    ['both.default.svc.cluster.local', 'A', 'NOERROR, A 10.96.8.8'],
    ['both.default.svc.cluster.local', 'AAAA', 'NOERROR, AAAA fd00:96::8'],
    ['nobody.default.svc.cluster.local', 'A', 'NXDOMAIN'],
    ['web.nowhere.svc.cluster.local', 'A', 'NXDOMAIN'],
    ['pod.web.default.svc.cluster.local', 'A', 'NXDOMAIN'],
    [
      '_http._tcp.web.default.svc.cluster.local',
      'SRV',
      'NOERROR, SRV 80 web.default.svc.cluster.local',
    ],
    ['web.default.svc.cluster.local', 'SRV', 'NOERROR, SRV 80 web.default.svc.cluster.local'],
    ['_http._udp.web.default.svc.cluster.local', 'SRV', 'NXDOMAIN'],
    ['_tcp.web.default.svc.cluster.local', 'SRV', 'NOERROR'],
    ['db.default.svc.cluster.local', 'A', 'NOERROR, A 10.244.1.2, A 10.244.3.2'],
    ['db.default.svc.cluster.local', 'AAAA', 'NOERROR, AAAA fd00:244:1::2'],
    ['db-0.db.default.svc.cluster.local', 'AAAA', 'NOERROR, AAAA fd00:244:1::2'],
    ['db-0.db.default.svc.cluster.local', 'A', 'NOERROR, A 10.244.1.2'],
    ['db-1.db.default.svc.cluster.local', 'A', 'NXDOMAIN'],
    ['10-244-3-2.db.default.svc.cluster.local', 'A', 'NOERROR, A 10.244.3.2'],
    [
      '_sql._tcp.db.default.svc.cluster.local',
      'SRV',
      'NOERROR, SRV 5433 db-0.db.default.svc.cluster.local, SRV 5433 10-244-3-2.db.default.svc.cluster.local',
    ],
    ['empty.default.svc.cluster.local', 'A', 'NXDOMAIN'],
    ['outside.default.svc.cluster.local', 'A', 'NOERROR, CNAME www.example.com, A 192.0.2.80'],
    ['outside.default.svc.cluster.local', 'CNAME', 'NOERROR, CNAME www.example.com'],
    [
      'alias.default.svc.cluster.local',
      'A',
      'NOERROR, CNAME web.default.svc.cluster.local, A 10.96.7.7',
    ],
    ['number.default.svc.cluster.local', 'A', 'NXDOMAIN'],
    ['loop.default.svc.cluster.local', 'A', 'SERVFAIL'],
    ['10-244-9-9.default.pod.cluster.local', 'A', 'NOERROR, A 10.244.9.9'],
    ['fd00--9.default.pod.cluster.local', 'AAAA', 'NOERROR, AAAA fd00::9'],
    ['nonsense.default.pod.cluster.local', 'A', 'NXDOMAIN'],
    ['default.svc.cluster.local', 'A', 'NOERROR'],
    ['svc.cluster.local', 'A', 'NOERROR'],
    ['cluster.local', 'A', 'NOERROR'],
    ['cluster.local', 'SOA', 'NOERROR, SOA ns.dns.cluster.local'],
    ['other.cluster.local', 'A', 'NXDOMAIN'],
    ['dns-version.cluster.local', 'TXT', 'NOERROR, TXT 1.1.0'],
    ['7.7.96.10.in-addr.arpa', 'PTR', 'NOERROR, PTR web.default.svc.cluster.local'],
    ['8.7.96.10.in-addr.arpa', 'PTR', 'NXDOMAIN'],
    [
      `8.${'0.'.repeat(23)}6.9.0.0.0.0.d.f.ip6.arpa`,
      'PTR',
      'NOERROR, PTR both.default.svc.cluster.local',
    ],
    [`7.${'0.'.repeat(23)}6.9.0.0.0.0.d.f.ip6.arpa`, 'PTR', 'NXDOMAIN'],
    ['2.1.244.10.in-addr.arpa', 'PTR', 'NOERROR, PTR db-0.db.default.svc.cluster.local'],
    ['www.example.com', 'A', 'NOERROR, A 192.0.2.80'],
    ['silent.example', 'A', 'SERVFAIL'],
  ];
  for (const [name, type, expected] of table) {
    it(`${type} of ${name}: ${expected}`, async () => {
      const { said, authority } = await ask(name, type);
      assert.equal(said, expected);
      // A negative response names its authority.
      const isEmpty = /^(NOERROR|NXDOMAIN)$/.test(expected);
      const zone = /[^.]+\.arpa$/.exec(name)?.[0] ?? 'cluster.local';
      assert.equal(authority, isEmpty ? `SOA ${zone}` : '');
    });
  }
});

describe('names from outside below the cluster’s domain', () => {
  it('are refused after a lookup in the index of aliases alone, as resolvers try them before the right one', async () => {
    const untouched = new Proxy({} as ObjectView, {
      get: (_, what) =>
        what === 'listLeadingTo' ? () => [] : assert.fail(`asked for ${String(what)}`),
    });
    const search = ['shop.svc.cluster.local', 'svc.cluster.local', 'cluster.local'];
    for (const domain of search) {
      const name = `api.eu.example.com.${domain}`;
      for (const type of ['A', 'AAAA'] as const) {
        const question = encode({ type: 'query', questions: [{ name, type }] });
        const reply = (await serverOf(untouched)(question, true, CLIENT))!;
        assert.equal(RCODES[reply.readUInt16BE(2) & 0xf], 'NXDOMAIN', name);
      }
    }
  });
});

describe('an answer', () => {
  const COUNT = 200;
  const crowd = {
    ...view,
    listSelected: () => [
      {
        metadata: { namespace: 'default', labels: { 'kubernetes.io/service-name': 'db' } },
        endpoints: Array.from({ length: COUNT }, (_, i) => ({ addresses: [`10.244.1.${i}`] })),
      },
    ],
  } as unknown as ObjectView;
  const name = 'db.default.svc.cluster.local';
  const sizes: readonly (readonly [string, number | undefined, boolean, number])[] = [
    ['to a plain datagram', undefined, true, 512],
    ['to a client that takes more', 4_096, true, 1_232],
    ['over a stream', undefined, false, 65_535],
  ];
  for (const [what, takes, isDatagram, most] of sizes) {
    it(`${what} has at most ${most} bytes, and is marked when truncated`, async () => {
      const extension = {
        type: 'OPT',
        name: '.',
        udpPayloadSize: takes ?? 0,
        flags: 0,
        options: [],
      } as unknown as Answer;
      const additionals = takes === undefined ? [] : [extension];
      const question = encode({ type: 'query', questions: [{ name, type: 'A' }], additionals });
      const reply = (await serverOf(crowd)(question, isDatagram, CLIENT))!;
      const { answers = [], additionals: extras = [], flag_tc: isCut } = decode(reply);
      assert.ok(reply.length <= most, `${reply.length} bytes`);
      assert.equal(isCut, isDatagram);
      assert.equal(extras.length, additionals.length);
      // Sixteen bytes for each: names are not repeated.
      assert.ok(
        answers.length >= Math.min(COUNT, Math.floor((most - 80) / 16)),
        `${answers.length}`,
      );
    });
  }

  it('begins with another address for each query', async () => {
    const firsts = await Promise.all(
      [0, 1].map(async (id) => {
        const question = encode({ type: 'query', id, questions: [{ name, type: 'A' }] });
        return printData(decode((await answer(question, true, CLIENT))!).answers![0]!);
      }),
    );
    assert.equal(new Set(firsts).size, 2);
  });
});

describe('a malformed query', () => {
  const good = encode({
    type: 'query',
    id: 9,
    questions: [{ name: 'web.default.svc.cluster.local', type: 'A' }],
  });
  const spoilt = (at: number, value: number): Buffer => {
    const bytes = Buffer.from(good);
    bytes.writeUInt16BE(value, at);
    return bytes;
  };
  const refusals: readonly (readonly [string, Buffer, string | undefined])[] = [
    ['an answer', spoilt(2, 0x8000), undefined],
    ['less than a header', good.subarray(0, 11), undefined],
    ['an update', spoilt(2, 0x2800), 'NOTIMP'],
    ['two questions', spoilt(4, 2), 'FORMERR'],
    ['none', spoilt(4, 0), 'FORMERR'],
    ['a question that breaks off', good.subarray(0, 20), 'FORMERR'],
    ['another class', spoilt(good.length - 2, 3), 'REFUSED'],
    [
      'a name that points to itself',
      Buffer.concat([good.subarray(0, 12), Buffer.from([0xc0, 12, 0, 1, 0, 1])]),
      'FORMERR',
    ],
  ];
  for (const [what, question, expected] of refusals) {
    it(`with ${what} gets ${expected ?? 'nothing'}`, async () => {
      const reply = await answer(question, true, CLIENT);
      assert.equal(reply && RCODES[reply.readUInt16BE(2) & 0xf], expected);
    });
  }

  it('never gets more than the limit, and does no harm, whatever the bytes', async () => {
    const alone = serverOf(view, () => Promise.resolve(undefined));
    const bytes = fc.uint8Array({ maxLength: 600 });
    const noise = fc.oneof(
      bytes.map((all) => Buffer.from(all)),
      // With a header that is right, so that the rest is looked at.
      bytes.map((rest) => Buffer.concat([good.subarray(0, 12), rest])),
    );
    await fc.assert(
      fc.property(noise, fc.boolean(), async (question, isDatagram) => {
        const reply = await alone(question, isDatagram, CLIENT);
        assert.ok((reply?.length ?? 0) <= 1_232);
      }),
      { numRuns: 2_000 },
    );
  });
});
