// The duty that keeps this zone's charter entry current, so that other zones accept its peers and can dial them.

import { watchPrefix, type Store } from '../../../../consensus/index.ts';
import type { Mesh, FederationLinks } from '../../../../mesh/index.ts';
import { failed, ok, SkeinError } from '../../../../runtime/index.ts';
import type { LoopDefinition, Result } from '../../../../runtime/index.ts';
import { charterKey, charterOf, ownZone } from '../../../objects/federation/charter.ts';
import type { CharterClient, ZoneEntry } from '../../../objects/federation/charter.ts';
import { loopWork, type DutyDefinition } from '../../duties/duty.ts';
import { whileFederated } from '../while-federated.ts';
import { correctedEntry } from './own-entry.ts';
import { electorateAfter, isQuorum } from '../../../objects/federation/quorum.ts';

const NAME = 'zone-entry';
/**
 * The periodic check retries updates that other zones did not answer, and notices changes of voters and their
 * addresses, which send no event.
 */
const CHECK_INTERVAL_MS = 15_000;

export interface EntryDependencies {
  readonly store: Pick<Store, 'view' | 'watch'>;
  readonly charter: Pick<CharterClient, 'change'>;
  readonly federation: Pick<FederationLinks, 'zones'>;
  readonly mesh: Pick<Mesh, 'onMember'>;
  /** This zone's current entry. */
  readonly entry: () => Result<ZoneEntry>;
  /** The prefixes of the records on which the entry depends. */
  readonly from: readonly string[];
}

async function correctEntry({
  store,
  charter,
  entry,
  federation,
}: EntryDependencies): Promise<Result<unknown>> {
  const self = ownZone(store.view);
  const present = entry();
  const written = self === undefined ? undefined : charterOf(store.view)?.zones[self];
  if (self === undefined || written === undefined || !present.ok) return ok(undefined);
  if (correctedEntry(written, present.value) === undefined) return ok(undefined);
  // Try only if enough voting zones are reachable: each attempt writes to the Raft log, and would fail without them.
  const reachable = federation
    .zones()
    .flatMap(({ name, isReachable }) => (isReachable ? [name] : []));
  const electorate = electorateAfter(charterOf(store.view)!);
  if (!isQuorum(electorate, new Set([self, ...reachable]))) return ok(undefined);
  return charter.change((before) => {
    const known = before.zones[self];
    if (known === undefined) {
      return failed(new SkeinError('not-found', `zone ${self} is no longer in the charter`));
    }
    const corrected = correctedEntry(known, present.value) ?? known;
    return ok({ ...before, zones: { ...before.zones, [self]: corrected } });
  });
}

const entryLoop = (deps: EntryDependencies): LoopDefinition => ({
  watch: ({ wake }) => [
    ...[charterKey, ...deps.from].map((prefix) => watchPrefix(deps.store, prefix, wake)),
    deps.mesh.onMember((event) => {
      if (event.type === 'facts' && event.keys.includes('ties')) wake();
    }),
  ],
  step: async ({ log }) => {
    const corrected = await correctEntry(deps);
    if (!corrected.ok) {
      const message =
        "failed to publish this zone's current keys or addresses to the other zones; retrying";
      log.warn(message, { why: corrected.error.message });
    }
    return CHECK_INTERVAL_MS;
  },
});

export const entryDuty = (deps: EntryDependencies): DutyDefinition => ({
  name: NAME,
  writes: {},
  need: whileFederated(deps.store),
  spawn: loopWork(NAME, () => entryLoop(deps)),
});
