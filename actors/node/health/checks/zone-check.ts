// Finds mismatches between the Raft membership and the live peers: members never seen, a lost quorum, machines without
// a Node.

import type { CheckResult } from '../../../objects/health/finding.ts';
import type { Check } from '../examination.ts';

const names = (peers: readonly string[]): string => peers.join(', ');

export const zoneCheck: Check = ({ zone, nameOf }) => {
  if (zone === undefined) return [];
  const { unseen, voters, missingVoters, hasLeader, nodeless } = zone;
  const findings: CheckResult[] = unseen.map((peer) => ({
    check: 'members',
    severity: 'fault',
    peers: [nameOf(peer)],
    sentence: `member ${nameOf(peer)} has not been seen since this peer started`,
    remedy: `start it; if all machines have new addresses, with --join and the address of a running peer; if it is permanently lost, skein peers remove ${nameOf(peer)}`,
  }));
  const here = voters.length - missingVoters.length;
  if (!hasLeader || here * 2 <= voters.length) {
    const missing = missingVoters.map(nameOf);
    findings.unshift({
      check: 'quorum',
      severity: 'fault',
      peers: missing,
      sentence: `the zone has no quorum, and nothing can be changed: ${here} of ${voters.length} voters are reachable`,
      remedy:
        missing.length === 0
          ? 'try again in a moment: the voters are electing a leader'
          : `start ${names(missing)}; if most voters are permanently lost, run on each survivor: systemctl stop skein; skein recover --dry-run`,
    });
  }
  // A zone with a single voter never tolerates a failure. A zone that did tolerate a voter failure should regain that
  // tolerance.
  const isLast = here === Math.floor(voters.length / 2) + 1;
  if (hasLeader && missingVoters.length > 0 && isLast) {
    findings.push({
      check: 'margin',
      severity: 'fault',
      peers: missingVoters.map(nameOf),
      sentence: `if one more voter is lost, the zone loses its quorum: ${here} of ${voters.length} are reachable`,
      remedy: `start ${names(missingVoters.map(nameOf))}, or add a machine to take over as a voter`,
    });
  }
  // One machine may be all that its owner wants, so this is no fault.
  if (zone.wasRecovered === true && voters.length < 3) {
    findings.push({
      check: 'recovery',
      severity: 'note',
      peers: [],
      sentence: `since its recovery the zone has ${voters.length} of the 3 voters that it needs to survive a lost machine`,
      remedy: 'add machines, with a token from skein token create',
    });
  }
  return [
    ...findings,
    ...nodeless.map((peer): CheckResult => ({
      check: 'nodes',
      severity: 'fault',
      peers: [nameOf(peer)],
      sentence: `${nameOf(peer)} is alive and has no Node: it gets no pods`,
      remedy: 'the peer creates its Node within seconds; if it does not, see its peer log',
    })),
  ];
};
