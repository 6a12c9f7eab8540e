// The CASPaxos proposer for the charter: runs rounds until a majority of voting zones agrees, then writes the decision
// to this zone's store.

import { isDeepStrictEqual } from 'node:util';
import { unchangedKey } from '../../../../consensus/index.ts';
import type { Compare, Operation, Store } from '../../../../consensus/index.ts';
import type { FederationLinks } from '../../../../mesh/index.ts';
import { failed, ok, randomHex, SkeinError, wait } from '../../../../runtime/index.ts';
import type { Clock, Random, Result } from '../../../../runtime/index.ts';
import {
  charterKey,
  charterOf,
  charterRecord,
  ownZone,
  ownZoneKey,
} from '../../../objects/federation/charter.ts';
import type { Charter, CharterClient, ZoneEntry } from '../../../objects/federation/charter.ts';
import { confirmedKey, handoverKey } from '../../../objects/federation/home-zone.ts';
import { createCharterServer } from './charter-server.ts';
import { beginRound, handleVoteAnswer, isStillWanted } from './charter-change.ts';
import type { CharterRound, RoundStep } from './charter-change.ts';
import { serveCharterRequests, createCharterRpc } from './charter-protocol.ts';
import { handoverTransaction } from './home-handover.ts';
import { withoutZone, type MirrorProgressByHome } from './home-failover.ts';
import { validateCharter } from './charter-validation.ts';
import { compareCharters } from './lineage.ts';
import { nextCharter, type CharterEdit } from './next-charter.ts';
import { recoverCharter } from './recovery.ts';
import { blankVote, voteKey, voteOf } from './vote.ts';
import type { VoteAnswer, VoteRequest } from './vote.ts';

/** If this zone's store does not respond within this time, the zone has no quorum. */
const STORE_TIMEOUT_MS = 3_500;
/**
 * Other zones may change the charter concurrently. A change is retried this many times, with a growing random backoff.
 */
const TRIES_LIMIT = 30;
const BACKOFF_MS = 50;
const BACKOFF_LIMIT_MS = 2_000;
/** How long a namespace's next home zone gets to catch up after the old home zone has stopped accepting writes. */
const LAST_WRITES_MS = 1_000;
/** The maximum number of changes queued at this peer. */
const WAITING_LIMIT = 1_000;

type Refresh = Parameters<CharterClient['change']>[1];

export interface CharterClientDependencies {
  readonly store: Store;
  readonly federation: Pick<FederationLinks, 'open' | 'handle'>;
  readonly clock: Clock;
  readonly random: Random;
  /** This zone's name in a charter that it creates. */
  readonly name: string;
  readonly entry: () => Result<ZoneEntry>;
}

/** Every peer has a charter client, which also answers the requests of other zones. */
export function createCharterClient(deps: CharterClientDependencies): CharterClient {
  const { store, federation, clock, random } = deps;
  const { view } = store;
  const server = createCharterServer(store, clock);
  const rpc = createCharterRpc(federation, clock);
  serveCharterRequests(federation, server);

  const ask = (zone: string, request: VoteRequest): Promise<VoteAnswer> =>
    zone === ownZone(view) ? server.vote(request) : rpc.vote(zone, request);

  /** Commits the transaction. Resolves with false if a comparison fails. */
  const write = async (compare: readonly Compare[], success: readonly Operation[]) => {
    const written = await store.transact({ compare, success });
    return written.ok ? ok(written.value.succeeded) : written;
  };

  const found = async (): Promise<Result<boolean>> => {
    const { name } = deps;
    const entry = deps.entry();
    if (!entry.ok) return entry;
    const zones = { [name]: entry.value };
    const first = validateCharter({ epoch: 1, version: 1, voters: [name], zones, namespaces: {} });
    if (!first.ok) return first;
    return write(
      [charterKey, ownZoneKey, voteKey].map((key) => unchangedKey(view, key)),
      [
        charterRecord.put(first.value),
        { type: 'put', key: ownZoneKey, value: name },
        blankVote(view),
      ],
    );
  };

  /** Runs one round with all zones. Resolves with the round's final state and the step that ended it. */
  const runRound = (
    deps: Parameters<typeof beginRound>[0],
    refresh: Refresh,
  ): Promise<readonly [CharterRound, RoundStep]> =>
    new Promise((settle) => {
      let current: CharterRound;
      const askAll = (round: CharterRound, request: VoteRequest): void => {
        const { proposal } = round;
        for (const zone of Object.keys(round.base.zones)) {
          void ask(zone, request).then((response) => {
            // Ignore late responses to an earlier phase.
            if (current.proposal === proposal) take(handleVoteAnswer(current, zone, response));
          });
        }
      };
      const take = ([round, step]: readonly [CharterRound, RoundStep]): void => {
        current = round;
        if (step.type === 'wait') return;
        if (step.type !== 'ask') return settle([round, step]);
        if (step.gives.length === 0) return askAll(round, step.request);
        const { compare, success } = handoverTransaction(view, round.base, step.gives);
        const giveUp = async (): Promise<Result<boolean>> => {
          const written = await write(compare, success);
          if (!written.ok || !written.value) return written;
          // This zone no longer accepts writes for the namespaces. Give the next home zone time to mirror the last
          // writes, which it may have to reject.
          await wait(clock, LAST_WRITES_MS);
          if (refresh === undefined) return written;
          await refresh();
          return ok(isStillWanted(round));
        };
        void giveUp().then((written) => {
          if (!written.ok) settle([round, { type: 'refused', error: written.error }]);
          else if (written.value) askAll(round, step.request);
          else settle([round, { type: 'again', above: round.ballot.counter }]);
        });
      };
      take(beginRound(deps));
    });

  const learn = async (charter: Charter): Promise<Result<void>> => {
    const response = await server.vote({ type: 'learn', charter });
    if (response.type !== 'unable') return ok(undefined);
    const sentence = `the zones agreed on a charter, but this zone failed to store it: ${response.why}`;
    return failed(new SkeinError('unavailable', sentence));
  };

  /** Announces a decided charter, also to the zones that it removes. */
  const announce = (base: Charter, charter: Charter): void => {
    for (const zone of Object.keys({ ...base.zones, ...charter.zones })) {
      if (zone !== ownZone(view)) void rpc.vote(zone, { type: 'learn', charter });
    }
  };

  const changeNow = async (edit: CharterEdit, refresh?: Refresh): Promise<Result<Charter>> => {
    let above = 0;
    /** The proposed charter, which another zone may have completed. */
    let ours: Charter | undefined;
    for (let tries = 0; tries < TRIES_LIMIT; tries++) {
      const ready = await store.barrier(STORE_TIMEOUT_MS);
      if (!ready.ok) return ready;
      const base = charterOf(view);
      const self = ownZone(view);
      if (base === undefined || self === undefined) {
        const founded = await found();
        if (!founded.ok) return founded;
        continue;
      }
      if (!Object.hasOwn(base.zones, self)) return failed(removed(self));
      const counter = Math.max(above, voteOf(view)?.promised.counter ?? 0) + 1;
      const ballot = { counter, id: `${self} ${randomHex(random, 8)}` };
      const next = (charter: Charter) => nextCharter(charter, edit);
      const [{ proposal }, step] = await runRound({ self, ballot, base, next }, refresh);
      if (proposal?.isRequested === true) ours = proposal.charter;
      if (step.type === 'refused') return failed(step.error);
      if (step.type === 'decided') {
        const learnt = await learn(step.charter);
        announce(base, step.charter);
        if (!learnt.ok) return learnt;
        if (step.isRequested || isDeepStrictEqual(step.charter, ours)) return ok(step.charter);
      }
      if (step.type !== 'again') continue;
      above = step.above;
      const learnt = step.known === undefined ? ok(undefined) : await learn(step.known);
      if (!learnt.ok) return learnt;
      if (step.known !== undefined && isDeepStrictEqual(step.known, ours)) return ok(step.known);
      await wait(clock, random.integer(Math.min(BACKOFF_LIMIT_MS, BACKOFF_MS * 2 ** tries)));
    }
    const sentence = 'other zones keep changing the charter: try again';
    return failed(new SkeinError('conflict', sentence));
  };

  /** A peer runs its changes one at a time, since concurrent ones would only outbid each other. */
  let last: Promise<unknown> = Promise.resolve();
  let waiting = 0;
  const inTurn = <T>(work: () => Promise<Result<T>>): Promise<Result<T>> => {
    if (waiting >= WAITING_LIMIT) {
      const sentence = `${waiting} charter changes are already queued: try again later`;
      return Promise.resolve(failed(new SkeinError('overloaded', sentence)));
    }
    waiting += 1;
    const turn = last.then(work).finally(() => {
      waiting -= 1;
    });
    last = turn.catch(() => undefined);
    return turn;
  };
  const change: CharterClient['change'] = (edit, refresh) => inTurn(() => changeNow(edit, refresh));

  const adopt: CharterClient['adopt'] = async (charter, self) => {
    const read = validateCharter(charter);
    if (!read.ok) return read;
    // Other peers of this zone may vote meanwhile.
    for (let races = 0; races < TRIES_LIMIT; races++) {
      const ready = await store.barrier(STORE_TIMEOUT_MS);
      if (!ready.ok) return ready;
      // The other zones may already have sent this charter to this zone.
      const known = charterOf(view);
      const name = ownZone(view);
      if (name === self && isDeepStrictEqual(known, charter)) return ok(undefined);
      const why = refuseAdoption(known, name, charter, self);
      if (why !== undefined) return failed(why);
      const stale = [handoverKey, confirmedKey].filter((key) => view.get(key) !== undefined);
      const written = await write(
        [charterKey, ownZoneKey, voteKey].map((key) => unchangedKey(view, key)),
        [
          charterRecord.put(read.value),
          { type: 'put', key: ownZoneKey, value: self },
          blankVote(view),
          ...stale.map((key) => ({ type: 'delete', key }) as const),
        ],
      );
      if (!written.ok) return written;
      if (written.value) return ok(undefined);
    }
    const sentence = "this zone's charter keeps changing: try again";
    return failed(new SkeinError('conflict', sentence));
  };

  const recover: CharterClient['recover'] = () =>
    inTurn(async () => {
      const ready = await store.barrier(STORE_TIMEOUT_MS);
      if (!ready.ok) return ready;
      const known = charterOf(view);
      const self = ownZone(view);
      if (known === undefined || self === undefined || !Object.hasOwn(known.zones, self)) {
        return failed(new SkeinError('conflict', 'this zone is not federated with any other zone'));
      }
      // A zone that can still reach a quorum of zones must not diverge from them.
      const alive = new SkeinError(
        'conflict',
        'a majority of voting zones is reachable, so there is nothing to recover. To remove a lost zone: skein zones remove NAME',
      );
      const tried = await changeNow(() => failed(alive));
      if (tried.ok || tried.error.code !== 'unavailable') return tried;
      return goOnAlone(self);
    });

  const goOnAlone = async (self: string): Promise<Result<Charter>> => {
    for (let races = 0; races < TRIES_LIMIT; races++) {
      const known = charterOf(view)!;
      const { charter, transaction } = recoverCharter(view, known, self, clock.wallMs());
      const written = await write(transaction.compare, transaction.success);
      if (!written.ok) return written;
      if (written.value) {
        announce(known, charter);
        return ok(charter);
      }
      // Wait until the vote that was just requested has been written too.
      await wait(clock, BACKOFF_MS);
    }
    return failed(new SkeinError('conflict', 'the charter was changed concurrently: try again'));
  };

  const remove: CharterClient['remove'] = async (zone) => {
    const charter = charterOf(view);
    const others = Object.keys(charter?.zones ?? {}).filter((name) => name !== zone);
    const followed = new Map<string, MirrorProgressByHome>();
    await Promise.all(
      others.map(async (name) => {
        const progress = name === ownZone(view) ? ok(server.followed()) : await rpc.followed(name);
        if (progress.ok) followed.set(name, progress.value);
      }),
    );
    return change((newest) =>
      Object.hasOwn(newest.zones, zone)
        ? ok(withoutZone(newest, zone, { followed }))
        : failed(new SkeinError('not-found', `no zone is named "${zone}": skein zones lists them`)),
    );
  };

  const askWriterLease: CharterClient['askWriterLease'] = (zone, request) =>
    (zone === ownZone(view) ? server : rpc).writerLease(zone, request);

  return { change, adopt, recover, remove, askWriterLease };
}

const removed = (self: string): SkeinError =>
  new SkeinError(
    'conflict',
    `the other zones have removed ${self}: join them again with skein zones join`,
  );

/**
 * A zone may replace its charter only if it is alone in it, was removed from it, or has diverged from the other
 * charter.
 */
function refuseAdoption(
  known: Charter | undefined,
  name: string | undefined,
  charter: Charter,
  self: string,
): SkeinError | undefined {
  if (!Object.hasOwn(charter.zones, self)) {
    return new SkeinError('invalid', `zone ${self} is not in the charter`);
  }
  const others = Object.keys(known?.zones ?? {}).filter((zone) => zone !== name);
  const isMember = known !== undefined && name !== undefined && Object.hasOwn(known.zones, name);
  // This zone was removed while it was unreachable, and is joining again.
  const isBack =
    compareCharters(known ?? charter, charter) === 'newer' &&
    others.some((zone) => charter.zones[zone]?.cluster === known?.zones[zone]?.cluster);
  const hasParted = isMember && compareCharters(known, charter) === 'parted';
  if (isMember && others.length > 0 && !hasParted && !isBack) {
    const sentence = `this zone is federated with ${others.join(', ')}: leave that federation first`;
    return new SkeinError('conflict', sentence);
  }
  if ([...charter.voters, ...(charter.votersBefore ?? [])].includes(self)) {
    const sentence = `${self} is still a voting zone of that federation: first remove it from one of the zones there: skein zones remove ${self}`;
    return new SkeinError('conflict', sentence);
  }
  return undefined;
}
