// Finds pairs of peers without a direct link: names, direction and reason, once for each pair.

import { DIAL_REASON } from '../../../../mesh/index.ts';
import type { CheckResult } from '../../../objects/health/finding.ts';
import type { Check, Examination, ExaminedPeer } from '../examination.ts';

/** A new link needs a moment, so shorter problems are ignored. */
const GRACE_PERIOD_MS = 5_000;

type IndirectLink = ExaminedPeer['crooked'][number];

/** The reports of two peers about the link between them. */
interface Pair {
  readonly one: string;
  readonly other: string;
  /** Each peer's report, by the id of the reporting peer. */
  readonly said: Map<string, IndirectLink>;
}

export const linkCheck: Check = (examination) => {
  // A peer that is too slow to answer also misses dials, and has a finding of its own.
  const slow = new Set(examination.silent.map(({ peer }) => peer));
  const findings = pairsOf(examination)
    .filter(({ one, other }) => !slow.has(one) && !slow.has(other))
    .flatMap((pair) => findingOf(examination, pair));
  const omitted = examination.peers.filter((peer) => peer.omitted > 0);
  return [
    ...findings,
    ...omitted.map(({ name, omitted: more }): CheckResult => ({
      check: 'links',
      severity: 'fault',
      peers: [name],
      sentence: `${name} has ${more} more links that are not direct`,
    })),
  ];
};

function pairsOf({ peers }: Examination): readonly Pair[] {
  const pairs = new Map<string, Pair>();
  for (const { peer, crooked } of peers) {
    for (const link of crooked) {
      const [one, other] = peer < link.peer ? [peer, link.peer] : [link.peer, peer];
      const key = `${one} ${other}`;
      const pair = pairs.getOrInsertComputed(key, () => ({ one, other, said: new Map() }));
      pair.said.set(peer, link);
    }
  }
  return [...pairs.values()];
}

function findingOf(examination: Examination, pair: Pair): readonly CheckResult[] {
  const { nameOf } = examination;
  const reports = [...pair.said.values()];
  const names = [nameOf(pair.one), nameOf(pair.other)].sort();
  const both = names.join(' and ');
  const relayed = reports.find(({ path }) => path === 'relayed');
  const reasons = [...pair.said]
    .filter(([, { reason }]) => reason !== undefined)
    .map(([peer, { peer: target, reason }]) => `${nameOf(peer)} to ${nameOf(target)}: ${reason}`)
    .sort();
  const why = reasons.length === 0 ? '' : ` (${reasons.join('; ')})`;
  if (relayed !== undefined) {
    const dialsOut = reports.every(({ reason }) => reason === DIAL_REASON.noAddress);
    const families = examination.peers
      .filter(({ peer }) => peer === pair.one || peer === pair.other)
      .map(({ machine }) => machine?.onlyFamily);
    if (families.includes('IPv4') && families.includes('IPv6')) {
      const sentence = `${both} have no IP family in common, and are relayed via ${nameOf(relayed.via ?? '')}, which is slower`;
      return [{ check: 'links', severity: 'note', peers: names, sentence }];
    }
    return [
      {
        check: 'links',
        severity: dialsOut && reports.length === 2 ? 'note' : 'fault',
        peers: names,
        sentence: `${both} are relayed via ${nameOf(relayed.via ?? '')}, which is slower${why}`,
        ...remedyOf(examination, pair),
      },
    ];
  }
  if (reports.every(({ forMs }) => forMs < GRACE_PERIOD_MS)) return [];
  return [
    {
      check: 'links',
      severity: 'fault',
      peers: names,
      sentence: `${both} have no link${why}`,
      ...remedyOf(examination, pair),
    },
  ];
}

const KNOWN_REMEDIES: readonly (readonly [
  reason: string,
  remedy: (at: string, of: string) => string,
])[] = [
  [DIAL_REASON.silent, (at) => `allow inbound TCP at ${at}`],
  [
    DIAL_REASON.refused,
    (at, of) => `allow inbound TCP at ${at}, where ${of} must listen (--mesh-listen)`,
  ],
  [DIAL_REASON.noRoute, (_, of) => `give ${of} a routable address: --announce HOST:PORT`],
  [
    DIAL_REASON.stranger,
    (at, of) =>
      `check which program listens at ${at}, and give ${of} an address of its own: --announce HOST:PORT`,
  ],
  [
    DIAL_REASON.noAddress,
    (_, of) => `if ${of} accepts inbound connections, announce its address: --announce HOST:PORT`,
  ],
];

/** The remedy for the first reason that has one. */
function remedyOf({ nameOf }: Examination, { said }: Pair): { readonly remedy?: string } {
  for (const { peer, reason } of said.values()) {
    for (const each of (reason ?? '').split('; ')) {
      const known = KNOWN_REMEDIES.find(([text]) => each.endsWith(text));
      if (known === undefined) continue;
      const [text, remedy] = known;
      return { remedy: remedy(each.slice(0, -text.length).replace(/: $/, ''), nameOf(peer)) };
    }
  }
  return {};
}
