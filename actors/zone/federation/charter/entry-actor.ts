// The duty that keeps this zone's charter entry current, so that other zones accept its peers and can dial them.

import { prefixEnd, type Store } from '../../../../consensus/index.ts';
import type { Mesh, FederationLinks } from '../../../../mesh/index.ts';
import { failed, ok, SkeinError } from '../../../../runtime/index.ts';
import type { Actor, Context, Result } from '../../../../runtime/index.ts';
import { charterKey, charterOf, ownZone } from '../../../objects/federation/charter.ts';
import type { CharterClient, ZoneEntry } from '../../../objects/federation/charter.ts';
import { WORK_SUPERVISION, workName, type DutyDefinition } from '../../duties/duty.ts';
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

type EntryMessage =
  | { readonly type: 'reconcile' }
  | { readonly type: 'changed'; readonly outcome: Result<unknown> };

interface EntryState extends EntryDependencies {
  readonly isChanging: boolean;
  readonly stops: readonly (() => void)[];
}

const CHECK: EntryMessage = { type: 'reconcile' };

function checkEntry(state: EntryState, ctx: Context<EntryMessage>): EntryState {
  const { store, charter, entry, isChanging, federation } = state;
  ctx.after('reconcile', CHECK_INTERVAL_MS, CHECK);
  const self = ownZone(store.view);
  const present = entry();
  const written = self === undefined ? undefined : charterOf(store.view)?.zones[self];
  if (isChanging || self === undefined || written === undefined || !present.ok) return state;
  if (correctedEntry(written, present.value) === undefined) return state;
  // Try only if enough voting zones are reachable: each attempt writes to the Raft log, and would fail without them.
  const reachable = federation
    .zones()
    .flatMap(({ name, isReachable }) => (isReachable ? [name] : []));
  const electorate = electorateAfter(charterOf(store.view)!);
  if (!isQuorum(electorate, new Set([self, ...reachable]))) return state;
  ctx.run(
    () =>
      charter.change((before) => {
        const known = before.zones[self];
        if (known === undefined) {
          return failed(new SkeinError('not-found', `zone ${self} is no longer in the charter`));
        }
        const corrected = correctedEntry(known, present.value) ?? known;
        return ok({ ...before, zones: { ...before.zones, [self]: corrected } });
      }),
    (outcome) => ({ type: 'changed', outcome }),
  );
  return { ...state, isChanging: true };
}

const entryActor: Actor<EntryMessage, EntryState, EntryDependencies> = {
  start: (deps, ctx) => {
    const { store, from } = deps;
    const wake = (): void => ctx.self.tell(CHECK);
    const stops = [charterKey, ...from].map((prefix) =>
      store.watch(prefix, prefixEnd(prefix), store.view.revision(), { events: wake, ended: wake }),
    );
    const stopMembers = deps.mesh.onMember((event) => {
      if (event.type === 'facts' && event.keys.includes('ties')) wake();
    });
    wake();
    return { ...deps, isChanging: false, stops: [...stops, stopMembers] };
  },
  receive: (state, message, ctx) => {
    if (message.type === 'reconcile') return checkEntry(state, ctx);
    const { outcome } = message;
    const rested = { ...state, isChanging: false };
    if (outcome.ok) return checkEntry(rested, ctx);
    ctx.log.warn(
      "failed to publish this zone's current keys or addresses to the other zones; retrying",
      {
        why: outcome.error.message,
      },
    );
    return rested;
  },
  stopped: ({ stops }) => stops.forEach((stop) => stop()),
};

export const entryDuty = (deps: EntryDependencies): DutyDefinition => ({
  name: NAME,
  writes: {},
  need: whileFederated(deps.store),
  spawn: (spawn, lock) => spawn(workName(NAME, lock), entryActor, deps, WORK_SUPERVISION),
});
