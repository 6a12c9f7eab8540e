import assert from 'node:assert/strict';
import {
  admitsReplica,
  peersToPromote,
  peersToRelease,
  wantedFullPeers,
} from '../../../consensus/replica/role-selection.ts';
import type { RoleCandidate, ZoneRoles } from '../../../consensus/replica/role-selection.ts';

const peer = (name: string, more: Partial<RoleCandidate> = {}): RoleCandidate => ({
  peer: name,
  domain: 'rack',
  maxStateBytes: 1_000,
  alive: true,
  deadForMs: 0,
  isVoter: false,
  isLeader: false,
  ...more,
});

const peers = (count: number, prefix: string, more: Partial<RoleCandidate> = {}): RoleCandidate[] =>
  Array.from({ length: count }, (_, i) => peer(`${prefix}${i}`, more));

const zoneOf = (full: readonly RoleCandidate[], more: Partial<ZoneRoles> = {}): ZoneRoles => ({
  full,
  light: [],
  expected: new Set(),
  stateBytes: 100,
  setting: undefined,
  ...more,
});

const SMALL = { maxStateBytes: 110 };
const DEAD = { alive: false, deadForMs: 200_000 };

describe('the choice of full peers', () => {
  it('wants 48, one for each 80 peers if that is more, and never too few for a setting', () => {
    const wanted = [3, 1_000, 5_000].map((size) => wantedFullPeers(size, undefined));
    assert.deepEqual(wanted, [48, 48, 63]);
    assert.deepEqual([wantedFullPeers(10, 3), wantedFullPeers(800, 3)], [3, 10]);
  });

  it('admits 48 peers, counting those that are on their way, and then only one that returns', () => {
    assert.ok(admitsReplica(zoneOf(peers(47, 'f')), 'new', 1_000));
    assert.ok(!admitsReplica(zoneOf(peers(48, 'f')), 'new', 1_000));
    assert.ok(
      !admitsReplica(zoneOf(peers(47, 'f'), { expected: new Set(['other']) }), 'new', 1_000),
    );
    assert.ok(admitsReplica(zoneOf(peers(48, 'f')), 'f0', 1_000));
  });

  it('admits no peer that is too small, unless the full peers are as small', () => {
    assert.ok(!admitsReplica(zoneOf(peers(1, 'f')), 'new', 110));
    assert.ok(admitsReplica(zoneOf(peers(2, 'f', SMALL)), 'new', 110));
  });

  it('releases a peer that is running out of memory only if three others hold the state', () => {
    assert.deepEqual(peersToRelease(zoneOf([...peers(3, 'f'), peer('small', SMALL)])), ['small']);
    assert.deepEqual(peersToRelease(zoneOf([...peers(2, 'f'), peer('small', SMALL)])), []);
    assert.deepEqual(peersToRelease(zoneOf(peers(5, 'f', SMALL))), []);
  });

  it('releases two at a time, then one voter at a time while all are alive, and the leader last', () => {
    const voters = [
      peer('a', { isVoter: true, isLeader: true }),
      ...peers(2, 'v', { isVoter: true }),
    ];
    assert.deepEqual(peersToRelease(zoneOf([...voters, ...peers(3, 'f')], { setting: 1 })), [
      'f0',
      'f1',
    ]);
    assert.deepEqual(peersToRelease(zoneOf(voters, { setting: 1 })), ['v0']);
    const dead = peer('d', { isVoter: true, alive: false });
    assert.deepEqual(peersToRelease(zoneOf([...voters, dead], { setting: 1 })), []);
  });

  it('tolerates a fifth more than it wants', () => {
    assert.deepEqual(peersToRelease(zoneOf(peers(57, 'f'))), []);
    assert.equal(peersToRelease(zoneOf(peers(58, 'f'))).length, 1);
  });

  it('replaces a full peer that is dead for longer than a restart, from the emptiest failure domain', () => {
    const light = [
      peer('near', { maxStateBytes: 9_000 }),
      peer('far', { domain: 'other' }),
      peer('small', { ...SMALL, domain: 'third' }),
    ];
    const promoted = (gone: Partial<RoleCandidate>, expected: string[] = []): readonly string[] =>
      peersToPromote(
        zoneOf([...peers(47, 'f'), peer('gone', gone)], { light, expected: new Set(expected) }),
      );
    assert.deepEqual(promoted({ alive: false, deadForMs: 100_000 }), []);
    assert.deepEqual(promoted(DEAD), ['far']);
    assert.deepEqual(promoted(DEAD, ['coming']), []);
  });
});
