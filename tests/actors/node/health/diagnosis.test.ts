// The doctor's diagnosis from peers' reports: each check, each direction, and what it must not flag.

import { deepEqual, equal, ok } from 'node:assert/strict';
import { diagnose } from '../../../../actors/node/health/diagnosis.ts';
import type {
  Examination,
  ExaminedPeer,
  ZoneExamination,
} from '../../../../actors/node/health/examination.ts';
import { peerReportOf, readPeerReport } from '../../../../actors/node/health/peer-report.ts';
import { DIAL_REASON, type LinkReport, type Member } from '../../../../mesh/index.ts';

const peer = (id: string, given: Partial<ExaminedPeer> = {}): ExaminedPeer => ({
  peer: id,
  name: `name-${id}`,
  version: '1.0.0',
  wallMs: 0,
  addresses: [`${id}.test:7460`],
  direct: 2,
  relayed: 0,
  crooked: [],
  omitted: 0,
  datagrams: 2,
  noDatagrams: [],
  aheadMs: 0,
  inexactMs: 5,
  ...given,
});

const examination = (
  peers: readonly ExaminedPeer[],
  given: Partial<Examination> = {},
): Examination => ({
  peers,
  silent: [],
  dead: [],
  waiting: [],
  nameOf: (id) => `name-${id}`,
  ...given,
});

const sentences = (of: Examination): readonly string[] =>
  diagnose(of).findings.map(
    ({ severity, sentence, remedy }) => `${severity}: ${sentence} -> ${remedy}`,
  );

describe('a diagnosis', () => {
  it('of a healthy cluster has counts and no findings', () => {
    const diagnosis = diagnose(
      examination(['a', 'b', 'c'].map((id) => peer(id, { slowestMs: 2.34 }))),
    );
    deepEqual(diagnosis, {
      answered: 3,
      asked: 3,
      direct: 3,
      relayed: 0,
      slowestMs: 2.3,
      findings: [],
      omitted: 0,
    });
  });

  it('warns when other zones lack the capacity to absorb the loss of a zone', () => {
    const losses = [{ zone: 'paris', other: 'aws', missingMillis: 2_500 }];
    deepEqual(sentences(examination([peer('a')], { losses })), [
      'note: if zone paris is lost, aws lacks the capacity for its replicas: 2.5 CPUs are missing -> add machines in aws, or run fewer replicas; skein evacuate paris --plan shows which ones',
    ]);
  });

  it('names receivers that alerts cannot be sent to', () => {
    const unreached = [{ receiver: 'phone', why: 'no answer' }];
    deepEqual(sentences(examination([peer('a')], { unreached })), [
      'fault: failed to send alerts to receiver phone: no answer -> fix the cause, then test it: skein alerts test phone',
    ]);
  });

  it('names members that were never seen, a lost quorum, and live peers without a Node', () => {
    const zone: ZoneExamination = {
      unseen: ['c'],
      voters: ['a', 'b', 'c'],
      missingVoters: [],
      hasLeader: true,
      nodeless: ['b'],
    };
    const found = (given: Partial<typeof zone>): readonly string[] =>
      diagnose(examination([peer('a'), peer('b')], { zone: { ...zone, ...given } })).findings.map(
        ({ severity, sentence }) => `${severity}: ${sentence}`,
      );
    const usual = [
      'fault: member name-c has not been seen since this peer started',
      'fault: name-b is alive and has no Node: it gets no pods',
    ];
    const lost = 'fault: the zone has no quorum, and nothing can be changed:';
    deepEqual(found({}), usual);
    const margin =
      'fault: if one more voter is lost, the zone loses its quorum: 2 of 3 are reachable';
    deepEqual(found({ missingVoters: ['c'] }), [usual[0], margin, usual[1]]);
    deepEqual(found({ missingVoters: ['b', 'c'] }), [
      `${lost} 1 of 3 voters are reachable`,
      ...usual,
    ]);
    deepEqual(found({ hasLeader: false }), [`${lost} 3 of 3 voters are reachable`, ...usual]);
    deepEqual(found({ unseen: [], nodeless: [] }), []);
  });

  it('names a pair once, with both directions, their reasons and a remedy', () => {
    const link = (to: string, reason: string): ExaminedPeer['crooked'] => [
      { peer: to, path: 'relayed', via: 'b', reason, forMs: 60_000 },
    ];
    const found = examination([
      peer('a', { crooked: link('c', `192.0.2.3:7460: ${DIAL_REASON.silent}`) }),
      peer('b'),
      peer('c', { crooked: link('a', `192.0.2.1:7460: ${DIAL_REASON.noRoute}`) }),
    ]);
    deepEqual(sentences(found), [
      'fault: name-a and name-c are relayed via name-b, which is slower ' +
        `(name-a to name-c: 192.0.2.3:7460: ${DIAL_REASON.silent}; ` +
        `name-c to name-a: 192.0.2.1:7460: ${DIAL_REASON.noRoute}) -> allow inbound TCP at 192.0.2.3:7460`,
    ]);
    deepEqual(diagnose(found).findings[0]!.peers, ['name-a', 'name-c']);
  });

  it('notes a pair that is relayed by design, and names one without any link', () => {
    const out = (to: string): ExaminedPeer['crooked'] => [
      { peer: to, path: 'relayed', via: 'b', reason: DIAL_REASON.noAddress, forMs: 60_000 },
    ];
    const [note] = diagnose(
      examination([peer('a', { crooked: out('c') }), peer('c', { crooked: out('a') })]),
    ).findings;
    equal(note?.severity, 'note');
    const none = { peer: 'c', path: 'none' as const, reason: `h:1: ${DIAL_REASON.refused}` };
    const young = examination([peer('a', { crooked: [{ ...none, forMs: 100 }] })]);
    deepEqual(diagnose(young).findings, []);
    const [fault] = diagnose(
      examination([peer('a', { crooked: [{ ...none, forMs: 9_000 }] })]),
    ).findings;
    equal(fault?.severity, 'fault');
    ok(fault?.sentence.startsWith('name-a and name-c have no link'));
    ok(fault?.remedy?.includes('h:1') && fault.remedy.includes('--mesh-listen'));
  });

  it('names unreachable and dead peers, wrong clocks, and versions that differ', () => {
    const found = examination(
      [peer('a'), peer('b', { aheadMs: -5_250, inexactMs: 100 }), peer('c', { version: '1.1.0' })],
      { silent: [{ peer: 'd', reason: 'no answer' }], dead: ['e'] },
    );
    const all = sentences(found);
    equal(all.length, 4);
    ok(all[0]!.startsWith('fault: name-d did not answer within 3 s (no answer)'));
    ok(all[1]!.startsWith('fault: name-e is dead'));
    ok(all[2]!.startsWith('fault: the clock of name-b is 5.3 s behind those of most peers'));
    ok(all[3]!.includes('1.0.0 (name-a, name-b); 1.1.0 (name-c)'));
  });

  it('does not take a slow answer for a wrong clock', () => {
    const slow = examination([
      peer('a'),
      peer('b', { aheadMs: 1_400, inexactMs: 1_450 }),
      peer('c'),
    ]);
    deepEqual(diagnose(slow).findings, []);
  });

  it('notes blocked datagrams, once for all where there are none at all', () => {
    const some = examination([
      peer('a', { noDatagrams: ['b'] }),
      peer('b', { noDatagrams: ['a'] }),
    ]);
    deepEqual(
      diagnose(some).findings.map(({ severity, peers }) => [severity, ...peers]),
      [['note', 'name-a', 'name-b']],
    );
    const without = ['a', 'b', 'c'].map((id) =>
      peer(id, { datagrams: 0, noDatagrams: ['x', 'y'] }),
    );
    equal(diagnose(examination(without)).findings.length, 1);
  });

  it('is bounded, and says how much more there is', () => {
    const all = Array.from({ length: 600 }, (_, i) => ({ peer: `p${i}`, reason: 'no answer' }));
    const diagnosis = diagnose(examination([peer('a')], { silent: all }));
    equal(diagnosis.findings.length, 500);
    equal(diagnosis.omitted, 100);
    equal(diagnosis.asked, 601);
  });
});

describe('the report of a peer', () => {
  const nowMs = 100_000;
  const member = (id: string, status: Member['status'] = 'alive'): Member => ({
    peer: id,
    status,
    incarnation: 1,
    addresses: [`${id}.test:7460`],
    facts: {},
  });
  const link = (id: string, given: Partial<LinkReport> = {}): LinkReport => ({
    peer: id,
    path: 'direct',
    sinceMs: 0,
    hasDatagrams: true,
    roundTripMs: 1,
    ...given,
  });
  const account = (links: readonly LinkReport[], dead: readonly string[] = []) =>
    peerReportOf(
      {
        name: 'a',
        version: '1',
        mesh: {
          self: 'a',
          links: () => links,
          member: (id) => member(id, dead.includes(id) ? 'dead' : 'alive'),
        },
      },
      5,
      nowMs,
    );

  it('lists only indirect links to live peers, and survives serialisation', () => {
    const told = account(
      [
        link('b', { roundTripMs: 7 }),
        link('c', { path: 'relayed', via: 'b', reason: 'why', sinceMs: 40_000 }),
        link('d', { path: 'none', reason: 'why not', hasDatagrams: false }),
        link('e', { path: 'none', hasDatagrams: false }),
        link('f', { path: 'none', reason: 'it is dead' }),
        link('g', { hasDatagrams: false, sinceMs: nowMs - 1_000 }),
        link('h', { hasDatagrams: false }),
      ],
      ['f'],
    );
    deepEqual(told.crooked, [
      { peer: 'c', path: 'relayed', via: 'b', reason: 'why', forMs: 60_000 },
      { peer: 'd', path: 'none', reason: 'why not', forMs: nowMs },
    ]);
    deepEqual([told.direct, told.relayed, told.datagrams, told.slowestMs], [3, 1, 1, 7]);
    deepEqual(told.noDatagrams, ['h']);
    deepEqual(readPeerReport(JSON.parse(JSON.stringify(told))), told);
  });

  it('is bounded, whatever is wrong', () => {
    const links = Array.from({ length: 500 }, (_, i) =>
      link(`p${i}`, { path: 'none', reason: 'x'.repeat(5_000) }),
    );
    const told = account(links);
    equal(told.crooked.length, 64);
    equal(told.omitted, 436);
    ok(readPeerReport(told) !== undefined);
    ok(JSON.stringify(told).length < 80_000);
  });

  it('is rejected if it has another shape', () => {
    equal(readPeerReport({ peer: 'a' }), undefined);
    equal(readPeerReport({ ...account([]), name: 5 }), undefined);
  });

  it('names the machines that cannot mount the volume types in use', () => {
    const machine = { engines: ['process'], sockets: [], unmountable: ['nfs'] };
    const peers = [peer('a', { machine }), peer('b')];
    deepEqual(sentences(examination(peers)), []);
    deepEqual(sentences(examination(peers, { volumeTypes: ['nfs'] })), [
      'fault: name-a cannot mount volumes of type nfs, which the zone uses -> install the package nfs-common (nfs-utils on Fedora and similar) there',
    ]);
  });

  it('says when a kernel lacks the module for volumes, too', () => {
    const lacks = { unmountable: ['iscsi'], withoutModule: ['iscsi', 'nfs'] };
    const peers = [peer('a', { machine: { engines: ['process'], sockets: [], ...lacks } })];
    deepEqual(sentences(examination([...peers, peer('b')], { volumeTypes: ['iscsi'] })), [
      'fault: name-a cannot mount volumes of type iscsi, which the zone uses -> install the package open-iscsi (iscsi-initiator-utils on Fedora and similar) there, and give it a kernel with the module iscsi_tcp',
    ]);
  });

  it('says which machine a volume waits for, and how to release it', () => {
    const heldVolumes = [{ volume: 'data', node: 'n1', hasNode: true }];
    deepEqual(sentences(examination([peer('a')], { heldVolumes })), [
      'fault: volume data is still mounted on n1, which is unreachable: other pods wait for it -> make sure that the machine is off, then kubectl taint nodes n1 node.kubernetes.io/out-of-service=nodeshutdown:NoExecute',
    ]);
  });
});
