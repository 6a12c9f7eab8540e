// The charter duty: maintains zone leases and repairs the charter.
//
//   every 8 s   renews this zone's lease at each other zone, and records whether a majority of voters confirms it
//   always      records whose lease has expired here, and proposes the repairs that the charter needs
//
// Nothing is written while nothing changes.

import { unchangedKey } from '../../../../consensus/index.ts';
import type { Store, TransactionResult } from '../../../../consensus/index.ts';
import type { FederationLinks } from '../../../../mesh/index.ts';
import { failed, ok, SkeinError, unreachable } from '../../../../runtime/index.ts';
import type { Actor, Context, Result } from '../../../../runtime/index.ts';
import { charterOf, charterRecord, ownZone } from '../../../objects/federation/charter.ts';
import type { Charter, CharterClient } from '../../../objects/federation/charter.ts';
import { confirmedKey } from '../../../objects/federation/home-zone.ts';
import { inNameOf } from '../../../objects/store/object-store.ts';
import { lockCompare, workName, WORK_SUPERVISION } from '../../duties/duty.ts';
import type { DutyDefinition, DutyLock } from '../../duties/duty.ts';
import { createCharterServer, type CharterServer } from './charter-server.ts';
import { createCharterRpc, type CharterRpc } from './charter-protocol.ts';
import { nextRepair, hasLeavingHome, isUnfinished, observationsIn } from './repairs.ts';
import { stampOf } from './lineage.ts';
import type { MirrorProgressByHome } from './home-failover.ts';
import { electorateAfter, isQuorum } from '../../../objects/federation/quorum.ts';
import { CHARTER_DUTY } from './record-rules.ts';
import {
  newlyUnreachable,
  leaseAnswer,
  markUnreachable,
  sureUntilMs,
  watchOn,
  ZONE_RENEWAL_INTERVAL_MS,
} from './zone-lease.ts';
import type { LeaseAnswer, LeaseWatch } from './zone-lease.ts';

const CHECK_INTERVAL_MS = 2_000;
const STORE_TIMEOUT_MS = 3_500;
/** How long a defect in the charter must last before this zone repairs it. Zones of later rank wait longer. */
const REPAIR_DELAY_MS = 4_000;
const RANK_MS = 6_000;
/** The backoff after a repair attempt. It doubles each time. */
const REPAIR_RETRY_MS = 2_000;
const REPAIR_RETRY_LIMIT_MS = 60_000;

export interface CharterDutyDependencies {
  readonly store: Store;
  readonly federation: FederationLinks;
  readonly charter: CharterClient;
}

interface CharterDutyArguments extends CharterDutyDependencies {
  readonly lock: DutyLock;
}

type CharterMessage =
  | { readonly type: 'renew' }
  | { readonly type: 'reconcile' }
  | {
      readonly type: 'renewed';
      readonly zone: string;
      readonly askedAtMs: number;
      readonly outcome: Result<LeaseAnswer>;
    }
  | { readonly type: 'written'; readonly outcome: Result<TransactionResult> }
  | { readonly type: 'bettered'; readonly outcome: Result<Charter> };

interface CharterState extends CharterDutyArguments {
  readonly server: CharterServer;
  readonly rpc: CharterRpc;
  /** For each zone that granted this zone a lease, the time until which the lease is guaranteed. */
  readonly held: ReadonlyMap<string, number>;
  readonly watch: LeaseWatch | undefined;
  readonly isWriting: boolean;
  /** The charter version at which this zone last asked for the newer charters that other zones reportedly know. */
  readonly aheadVersion: number;
  /** The charter version beyond which another zone has accepted a proposal, as its last lease showed. */
  readonly openVersion: number | undefined;
  /** Since when the charter has needed a repair. */
  readonly flawedSinceMs: number | undefined;
  readonly isChanging: boolean;
  readonly failures: number;
  readonly restsUntilMs: number;
  readonly stop: () => void;
}

type CharterContext = Context<CharterMessage>;

const atRest = new SkeinError('not-found', 'the charter needs no repair');
const NOTHING = failed(atRest);
const TOO_FEW = failed(new SkeinError('unavailable', 'no quorum of voting zones'));
const CHECK: CharterMessage = { type: 'reconcile' };

/** The charter that federates this zone; undefined if there are no other zones. */
function federationCharter({ view }: Pick<Store, 'view'>) {
  const charter = charterOf(view);
  const self = ownZone(view);
  if (charter === undefined || self === undefined) return undefined;
  const isFederated = Object.hasOwn(charter.zones, self) && Object.keys(charter.zones).length > 1;
  return isFederated ? { charter, self } : undefined;
}

/** This zone's own vote counts like any other: only after a quorum of its peers has confirmed the read. */
async function ownLease({ view, barrier }: Store, known: Charter): Promise<Result<LeaseAnswer>> {
  const current = await barrier(STORE_TIMEOUT_MS);
  if (!current.ok) return current;
  const response = leaseAnswer(view, stampOf(known));
  return response === undefined ? NOTHING : ok(response);
}

function renewAt(state: CharterState, zones: readonly string[], ctx: CharterContext): void {
  const { store, rpc } = state;
  const at = federationCharter(store);
  if (at === undefined) return;
  for (const zone of zones) {
    const askedAtMs = ctx.clock.monotonicMs();
    ctx.run(
      () => (zone === at.self ? ownLease(store, at.charter) : rpc.renew(zone, stampOf(at.charter))),
      (outcome) => ({ type: 'renewed', zone, askedAtMs, outcome }),
    );
  }
}

function renewed(
  state: CharterState,
  message: Extract<CharterMessage, { type: 'renewed' }>,
  ctx: CharterContext,
): CharterState {
  const { zone, askedAtMs, outcome } = message;
  const { store, rpc, server } = state;
  const charter = charterOf(store.view);
  if (!outcome.ok || charter === undefined) return runCheck(state, ctx);
  const { known, newest } = outcome.value;
  if (known !== undefined) {
    // The renewed lease counts only once this zone has stored the granting zone's newer charter.
    ctx.run(
      () => server.vote({ type: 'learn', charter: known }),
      () => ({ ...message, outcome: ok({ newest }) }),
    );
    return state;
  }
  if (newest < charter.version) {
    ctx.run(
      () => rpc.vote(zone, { type: 'learn', charter }),
      () => CHECK,
    );
  }
  const untilMs = sureUntilMs(askedAtMs, outcome.value, charter) ?? 0;
  const held = new Map(state.held).set(zone, Math.max(untilMs, state.held.get(zone) ?? 0));
  const openVersion = newest > charter.version ? charter.version : state.openVersion;
  return runCheck({ ...state, held, openVersion }, ctx);
}

/** The next transaction that this zone has to write. They are written one at a time. */
function dueTransaction(state: CharterState, watch: LeaseWatch, { clock }: CharterContext) {
  const { view } = state.store;
  const put = { type: 'put', key: confirmedKey, value: '' } as const;
  const charter = watch.charter;
  const nowMs = clock.monotonicMs();
  const valid = [...state.held].filter(([, untilMs]) => untilMs > nowMs).map(([zone]) => zone);
  const isConfirmed = isQuorum(charter, new Set(valid));
  const lease = view.get(state.lock.key)?.lease;
  const compare = [unchangedKey(view, confirmedKey)];
  if (isConfirmed !== (view.get(confirmedKey) !== undefined) && lease !== undefined) {
    const operation = isConfirmed
      ? { ...put, lease }
      : ({ type: 'delete', key: confirmedKey } as const);
    return { compare, success: [operation] };
  }
  const [unreachable] = newlyUnreachable(view, watch, ownZone(view) ?? '', nowMs);
  return unreachable === undefined ? undefined : markUnreachable(view, unreachable, clock.wallMs());
}

function runCheck(before: CharterState, ctx: CharterContext): CharterState {
  const { store, lock, federation } = before;
  const at = federationCharter(store);
  if (at === undefined) {
    // Stop the duty. No peer takes it again until this zone is federated with other zones.
    ctx.stop(ctx.self);
    return before;
  }
  ctx.after('reconcile', CHECK_INTERVAL_MS, CHECK);
  const { charter } = at;
  const watch = watchOn(before.watch, charter, ctx.clock.monotonicMs());
  const state = { ...before, watch };
  const ahead = federation.zones().filter(({ report }) => (report?.charter ?? 0) > charter.version);
  if (!state.isWriting) {
    const note = dueTransaction(state, watch, ctx);
    if (note !== undefined) {
      const { compare, success } = note;
      const transaction = { compare: [lockCompare(lock), ...compare], success };
      ctx.run(
        () => store.transact(transaction, inNameOf({ type: 'duty', duty: CHARTER_DUTY })),
        (outcome) => ({ type: 'written', outcome }),
      );
      return repairIfDue({ ...state, isWriting: true }, at, ctx);
    }
  }
  if (ahead.length > 0 && state.aheadVersion !== charter.version) {
    renewAt(
      state,
      ahead.map(({ name }) => name),
      ctx,
    );
  }
  return repairIfDue({ ...state, aheadVersion: charter.version }, at, ctx);
}

/** Whether a change is incomplete. That of another zone matters too: it may be a failover that only this zone can end. */
const isIncomplete = ({ store, openVersion }: CharterState, charter: Charter): boolean =>
  isUnfinished(store.view) || openVersion === charter.version;

/** Zones take turns to repair the charter, so that they do not outbid each other. */
function repairIfDue(
  state: CharterState,
  { charter, self }: { readonly charter: Charter; readonly self: string },
  ctx: CharterContext,
): CharterState {
  const { view } = state.store;
  const observations = observationsIn(view, ctx.clock.wallMs());
  const isFlawed =
    isIncomplete(state, charter) ||
    hasLeavingHome(charter, observations) ||
    nextRepair(charter, observations, { followed: new Map() }) !== undefined;
  if (!isFlawed) return { ...state, flawedSinceMs: undefined, failures: 0, restsUntilMs: 0 };
  const nowMs = ctx.clock.monotonicMs();
  const flawedSinceMs = state.flawedSinceMs ?? nowMs;
  const rank = Object.keys(charter.zones)
    .filter((zone) => zone === self || observations.reachable.has(zone))
    .indexOf(self);
  const dueMs = Math.max(flawedSinceMs + REPAIR_DELAY_MS + rank * RANK_MS, state.restsUntilMs);
  if (state.isChanging || nowMs < dueMs) return { ...state, flawedSinceMs };
  ctx.run(
    () => repairCharter(state, [...observations.reachable], ctx),
    (outcome) => ({ type: 'bettered', outcome }),
  );
  return { ...state, flawedSinceMs, isChanging: true };
}

async function repairCharter(
  state: CharterState,
  reachable: readonly string[],
  { clock }: CharterContext,
): Promise<Result<Charter>> {
  const { store, rpc, server, charter: client } = state;
  const { view } = store;
  const followed = new Map<string, MirrorProgressByHome>();
  const askProgress = async (): Promise<void> => {
    followed.clear();
    followed.set(ownZone(view) ?? '', server.followed());
    await Promise.all(
      reachable.map(async (zone) => {
        const response = await rpc.followed(zone);
        if (response.ok) followed.set(zone, response.value);
      }),
    );
  };
  await askProgress();
  const edit = (charter: Charter): Result<Charter> => {
    // Only a zone that has just responded may be made a voter.
    const observations = {
      ...observationsIn(view, clock.wallMs()),
      reachable: new Set(followed.keys()),
    };
    const next = nextRepair(charter, observations, { followed });
    if (next !== undefined) return ok(next);
    // Proposing the unchanged charter clears a proposal that a minority accepted and no other zone will accept.
    return isIncomplete(state, charter) ? ok(charter) : NOTHING;
  };
  const known = charterOf(view);
  if (known === undefined || !edit(known).ok) return NOTHING;
  // Requesting votes costs a write, which is wasted without a quorum of zones.
  const hasQuorum = isQuorum(electorateAfter(known), new Set(followed.keys()));
  return hasQuorum ? client.change(edit, askProgress) : TOO_FEW;
}

function tried(state: CharterState, outcome: Result<Charter>, ctx: CharterContext): CharterState {
  if (outcome.ok) {
    const { version, voters, namespaces } = outcome.value;
    const moved = Object.keys(namespaces).filter((name) => namespaces[name]!.term === version);
    const fields = { version, voters: voters.join(), homes: moved.slice(0, 10).join() };
    ctx.log.info('updated the voting zones and home zones in the charter', fields);
  } else if (outcome.error !== atRest && state.failures === 0) {
    ctx.log.info('failed to update the charter; retrying', { why: outcome.error.message });
  }
  const restMs = Math.min(REPAIR_RETRY_LIMIT_MS, REPAIR_RETRY_MS * 2 ** state.failures);
  const restsUntilMs = ctx.clock.monotonicMs() + restMs;
  const failures = outcome.ok ? 0 : state.failures + 1;
  return runCheck({ ...state, isChanging: false, failures, restsUntilMs }, ctx);
}

const watchCharter = ({ watch, view }: Store, changed: () => void): (() => void) =>
  charterRecord.watch({ view, watch }, changed);

const charterActor: Actor<CharterMessage, CharterState, CharterDutyArguments> = {
  start: (args, ctx) => {
    const wake = (): void => ctx.self.tell(CHECK);
    const stops = [watchCharter(args.store, wake), args.federation.onZones(wake)];
    ctx.self.tell({ type: 'renew' });
    return {
      ...args,
      server: createCharterServer(args.store, ctx.clock),
      rpc: createCharterRpc(args.federation, ctx.clock),
      held: new Map(),
      watch: undefined,
      isWriting: false,
      aheadVersion: 0,
      openVersion: undefined,
      flawedSinceMs: undefined,
      isChanging: false,
      failures: 0,
      restsUntilMs: 0,
      stop: () => stops.forEach((stop) => stop()),
    };
  },
  receive: (state, message, ctx) => {
    switch (message.type) {
      case 'renew':
        ctx.after('renew', ZONE_RENEWAL_INTERVAL_MS, { type: 'renew' });
        renewAt(state, Object.keys(charterOf(state.store.view)?.zones ?? {}), ctx);
        return runCheck(state, ctx);
      case 'reconcile':
        return runCheck(state, ctx);
      case 'renewed':
        return renewed(state, message, ctx);
      case 'written': {
        const { outcome } = message;
        const next = { ...state, isWriting: false };
        // Without a quorum, do not try another write before the next check.
        return outcome.ok && outcome.value.succeeded ? runCheck(next, ctx) : next;
      }
      case 'bettered':
        return tried(state, message.outcome, ctx);
      default:
        return unreachable(message);
    }
  },
  stopped: ({ stop }) => stop(),
};

export const charterDuty = (deps: CharterDutyDependencies): DutyDefinition => ({
  name: CHARTER_DUTY,
  writes: {},
  isForWitnesses: true,
  need: {
    exists: () => federationCharter(deps.store) !== undefined,
    watch: (changed) => watchCharter(deps.store, changed),
  },
  spawn: (spawn, lock) =>
    spawn(workName(CHARTER_DUTY, lock), charterActor, { ...deps, lock }, WORK_SUPERVISION),
});
