// The pure parts of peer identity: who is admitted, who may be removed, what a refusal proves, and what a list shows.

import assert from 'node:assert/strict';
import { refuseRemoval } from '../../../../actors/zone/pki/peer-removal.ts';
import { clusterKey, peerKey, type PeerRecord } from '../../../../actors/zone/pki/records.ts';
import { createRefusalWatch } from '../../../../actors/zone/pki/refusal-watch.ts';
import { lookUpMembership } from '../../../../actors/zone/pki/membership-lookup.ts';
import { listPeers, peerNamed } from '../../../../actors/resources/peer-listing.ts';
import {
  generateSigningKey,
  issueCertificate,
  signEd25519,
  verifyEd25519,
} from '../../../../mesh/index.ts';
import type { Member, MembershipState } from '../../../../mesh/index.ts';
import { verifyMember } from '../../../../mesh/identity/member-verification.ts';
import { SkeinError } from '../../../../runtime/index.ts';
import { createMemoryStore } from '../../objects/memory-store.ts';
import { peerText } from '../../objects/stored-values.ts';

describe('a peer that presents a certificate', () => {
  const authority = generateSigningKey();
  const certificate = issueCertificate(
    { v: 1, cluster: 'c', peer: 'p', zone: 'z', notBefore: 1_000, notAfter: 2_000, serial: 's' },
    (bytes) => signEd25519(authority.seed, bytes),
  );
  const judged = (standing: MembershipState, wallMs = 1_500, over = {}): string => {
    const terms = { peer: 'p', cluster: 'c', authorityKey: authority.publicKey, wallMs };
    const result = verifyMember(
      certificate,
      { ...terms, ...over, standing: () => standing },
      verifyEd25519,
    );
    return result.ok ? 'in' : result.error.code;
  };

  it('is admitted when it is on the member list, whatever the dates', () => {
    assert.equal(judged('member'), 'in');
    assert.equal(judged('member', 9_000_000), 'in');
  });

  it('is refused when a current member list lacks it, although the authority signed it', () => {
    assert.equal(judged('stranger'), 'unavailable');
    assert.equal(judged('ended'), 'forbidden');
  });

  it('is admitted by a peer without a member list while the certificate is valid', () => {
    assert.equal(judged('unknown'), 'in');
    assert.equal(judged('unknown', 9_000_000), 'unauthorized');
  });

  it('is admitted by the list even if another authority of the cluster signed it', () => {
    const other = { authorityKey: generateSigningKey().publicKey };
    assert.equal(judged('member', 1_500, other), 'in');
    for (const standing of ['unknown', 'stranger', 'ended'] as const) {
      assert.equal(judged(standing, 1_500, other), 'unauthorized');
    }
  });

  it('of another peer or cluster is refused, even if it is a member', () => {
    assert.equal(judged('member', 1_500, { peer: 'q' }), 'unauthorized');
    assert.equal(judged('member', 1_500, { cluster: 'd' }), 'unauthorized');
  });
});

describe('the list of members', () => {
  const store = (leader: string | undefined, records: readonly Partial<PeerRecord>[]) => {
    const memory = createMemoryStore();
    const put = (key: string, value: unknown) =>
      memory.apply({ compare: [], success: [{ type: 'put', key, value: JSON.stringify(value) }] });
    put(clusterKey, { name: 'c' });
    for (const record of records) put(peerKey(record.peer!), JSON.parse(peerText(record)));
    return { view: memory.view, status: () => ({ ...memory.status(), leader }) as never };
  };

  it('treats an unlisted peer as a stranger only while it is in contact with a leader', () => {
    assert.equal(lookUpMembership(store('a', []), 'p', 0), 'stranger');
    assert.equal(lookUpMembership(store(undefined, []), 'p', 0), 'unknown');
    assert.equal(lookUpMembership(store(undefined, [{ peer: 'p' }]), 'p', 0), 'member');
  });

  it('accepts a certificate issued after a membership ended only while the list may be stale', () => {
    const ended = [{ peer: 'p', endedAtMs: 500 }];
    assert.equal(lookUpMembership(store(undefined, ended), 'p', 501), 'unknown');
    assert.equal(lookUpMembership(store(undefined, ended), 'p', 500), 'ended');
    assert.equal(lookUpMembership(store('a', ended), 'p', 501), 'ended');
  });

  it('shows members that were never contacted, and the current owner of each name', () => {
    const member = { peer: 'old', status: 'left', addresses: [], facts: { name: 'ada' } };
    const record = { zone: 'z', addresses: [], sealingKey: '', admittedAtMs: 1, name: 'ada' };
    const listed = listPeers(
      [member as unknown as Member],
      [
        { ...record, peer: 'old', endedAtMs: 5, endedBy: 'removal' },
        { ...record, peer: 'new' },
        { ...record, peer: 'long-gone', endedAtMs: 2 },
      ],
    );
    const shown = listed.map(({ peer, state }) => `${peer} ${state}`);
    assert.deepEqual(shown, ['new unseen']);
    assert.equal(peerNamed(listed, 'ada')?.peer, 'new');
  });
});

describe('removing a peer', () => {
  const refusal = (
    peer: string,
    zone: { voters: string[]; learners?: string[]; witnesses?: string[]; dead?: string[] },
  ): string =>
    refuseRemoval(peer, {
      self: 'self',
      learners: [],
      witnesses: [],
      ...zone,
      isAlive: (other) => !(zone.dead ?? []).includes(other),
      nameOf: (other) => other,
    })?.message ?? 'may go';

  it('is done for voters, dead or alive, and learners, while a quorum stays', () => {
    assert.equal(refusal('a', { voters: ['a', 'b', 'c'] }), 'may go');
    assert.equal(refusal('a', { voters: ['a', 'b', 'c'], dead: ['a'] }), 'may go');
    assert.equal(refusal('d', { voters: ['a', 'b', 'c'], learners: ['d'], dead: ['a'] }), 'may go');
  });

  it('is refused, with an explanation, if the quorum would be lost', () => {
    assert.match(
      refusal('a', { voters: ['a', 'b', 'c'], dead: ['b'] }),
      /cost the zone its quorum: .* 2 must stay alive, but only 1 would; bring back b first/,
    );
    assert.match(refusal('a', { voters: ['a'], learners: ['b'] }), /the only voter .* skein leave/);
  });

  it('is refused for the last peer, the last full peer and the peer that serves the request', () => {
    assert.match(refusal('a', { voters: ['a'] }), /only peer of its zone: stop it/);
    assert.match(refusal('a', { voters: ['a', 'w'], witnesses: ['w'] }), /only witnesses/);
    assert.match(refusal('self', { voters: ['self', 'b', 'c'] }), /skein leave --peer self/);
  });
});

describe('a refused link', () => {
  const ended = new SkeinError('forbidden', 'ended');

  it('does not stop a peer at once, nor while any other link exists', () => {
    const watch = createRefusalWatch();
    assert.equal(watch.onVerdict(ended, false, 0), undefined);
    assert.equal(watch.onVerdict(ended, true, 5_000), undefined);
    assert.equal(watch.onVerdict(ended, false, 6_000), undefined);
    assert.equal(watch.onVerdict('admitted', false, 7_000), undefined);
    assert.equal(watch.onVerdict(ended, false, 9_500), undefined);
  });

  it('is believed if it lasts and no other link exists', () => {
    const watch = createRefusalWatch();
    watch.onVerdict(ended, false, 0);
    assert.equal(watch.onVerdict(ended, false, 3_000), 'ended');
    const stranger = new SkeinError('unavailable', 'not on the list');
    watch.onVerdict(stranger, false, 4_000);
    assert.equal(watch.onVerdict(stranger, false, 7_000), 'stranger');
  });
});
