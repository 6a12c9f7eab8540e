// One simulated zone: the production code decides, its log is in memory, and any of its peers may answer.

import { charterKey, charterOf, type Charter } from '../../../actors/objects/federation/charter.ts';
import {
  handoverRecord,
  homeRight,
  reachableKey,
} from '../../../actors/objects/federation/home-zone.ts';
import {
  beginRound,
  handleVoteAnswer,
  type CharterRound,
  type RoundStep,
} from '../../../actors/zone/federation/charter/charter-change.ts';
import { handoverTransaction } from '../../../actors/zone/federation/charter/home-handover.ts';
import { stampOf, type CharterStamp } from '../../../actors/zone/federation/charter/lineage.ts';
import { nextCharter } from '../../../actors/zone/federation/charter/next-charter.ts';
import type { CharterEdit } from '../../../actors/zone/federation/charter/next-charter.ts';
import { isQuorum } from '../../../actors/objects/federation/quorum.ts';
import { recoverCharter } from '../../../actors/zone/federation/charter/recovery.ts';
import { decideVote, voteOf } from '../../../actors/zone/federation/charter/vote.ts';
import type { VoteAnswer, VoteRequest } from '../../../actors/zone/federation/charter/vote.ts';
import {
  newlyUnreachable,
  markReachable,
  leaseAnswer,
  markUnreachable,
  sureUntilMs,
  watchOn,
  ZONE_LEASE_MS,
  type LeaseAnswer,
  type LeaseWatch,
} from '../../../actors/zone/federation/charter/zone-lease.ts';
import { ok, type SeededRandom } from '../../../runtime/index.ts';
import type { Flaw } from './planted-bugs.ts';
import type { Storm } from './storm.ts';
import { createZoneLog } from './zone-log.ts';

/** The timeout of an attempt to change the charter. */
const PATIENCE_MS = 15_000;

export interface ZoneParts {
  readonly name: string;
  readonly founding: Charter;
  readonly storm: Storm;
  readonly random: SeededRandom;
  readonly flaw: Flaw;
  readonly zones: ReadonlyMap<string, SimulatedZone>;
  /** Called when this zone's knowledge or permissions have changed. */
  readonly changed: () => void;
  readonly decided: (charter: Charter) => void;
  /** The fraction of decisions of which other zones are not notified. */
  readonly deaf: number;
}

export type SimulatedZone = ReturnType<typeof createSimulatedZone>;

export function createSimulatedZone(parts: ZoneParts) {
  const { name, founding, storm, random, flaw, zones } = parts;
  const log = createZoneLog();
  log.apply({
    compare: [],
    success: [{ type: 'put', key: charterKey, value: JSON.stringify(founding) }],
  });
  const names = Object.keys(founding.zones);
  const rate = 1 + (random.float() * 2 - 1) * 0.02;
  /** Leases held at other zones, with their expiry on this zone's clock. */
  const held = new Map<string, number>();
  let watch: LeaseWatch | undefined;
  let round: CharterRound | undefined;
  let tries = 0;
  let isDead = false;

  const clockMs = (): number => storm.nowMs() * rate;
  const known = (): Charter => charterOf(log.view)!;
  /** The state is read now and written a little later, as by one peer of several. */
  const commit = (happens: () => void): void =>
    storm.after(random.float() < 0.1 ? random.integer(400) : random.integer(10), happens);

  const answer = (request: VoteRequest, reply: (said: VoteAnswer) => void): void => {
    if (isDead) return;
    log.expire(clockMs());
    const seen = flaw.vote?.(log, request) ?? log.view;
    const decision = decideVote(seen, request);
    const { transaction } = decision;
    if (transaction === undefined) return reply(decision.answer);
    commit(() => {
      if (isDead) return;
      log.expire(clockMs());
      if (!log.apply(flaw.transaction?.(transaction) ?? transaction)) return answer(request, reply);
      parts.changed();
      reply(decision.answer);
    });
  };

  const learn = (charter: Charter, then: () => void = () => undefined): void =>
    answer({ type: 'learn', charter }, then);

  const renewFor = (
    holder: string,
    stamp: CharterStamp,
    reply: (said: LeaseAnswer) => void,
  ): void => {
    if (isDead) return;
    commit(() => {
      if (isDead) return;
      log.expire(clockMs());
      const key = reachableKey(holder);
      if (holder !== name) {
        if (log.view.get(key) === undefined)
          log.apply(markReachable(log.view, holder, 1, clockMs()));
        log.keepUntil(key, clockMs() + ZONE_LEASE_MS);
      }
      const said = leaseAnswer(log.view, stamp);
      if (said !== undefined) reply(flaw.lease?.(said) ?? said);
    });
  };

  const renew = (): void => {
    const askedAtMs = clockMs();
    for (const other of names) {
      storm.send(name, other, () =>
        zones.get(other)!.renewFor(name, stampOf(known()), (said) =>
          storm.send(other, name, () => {
            const count = (): void => {
              const untilMs = sureUntilMs(askedAtMs, said, known());
              if (isDead || untilMs === undefined) return;
              const beforeMs = held.get(other) ?? 0;
              held.set(other, Math.max(beforeMs, untilMs));
              // A lease that still held changes nothing.
              if (beforeMs <= clockMs()) parts.changed();
            };
            if (said.known === undefined) count();
            else learn(said.known, count);
          }),
        ),
      );
    }
  };

  const lookForSilence = (): void => {
    log.expire(clockMs());
    watch = flaw.keepsEvidence
      ? { charter: known(), sinceMs: -Infinity }
      : watchOn(watch, known(), clockMs());
    for (const zone of newlyUnreachable(log.view, watch, name, clockMs())) {
      const transaction = markUnreachable(log.view, zone, clockMs());
      commit(() => {
        log.expire(clockMs());
        log.apply(transaction);
      });
    }
  };

  const ask = (request: VoteRequest, asking: CharterRound): void => {
    round = asking;
    const { proposal } = asking;
    for (const other of names) {
      storm.send(name, other, () =>
        zones.get(other)!.answer(request, (said) =>
          storm.send(other, name, () => {
            const isOld = round?.ballot !== asking.ballot || round.proposal !== proposal;
            if (!isOld && !isDead) take(handleVoteAnswer(round!, other, said));
          }),
        ),
      );
    }
  };

  const take = ([next, step]: readonly [CharterRound, RoundStep]): void => {
    round = next;
    if (step.type === 'wait') return;
    if (step.type === 'ask') {
      const { gives, request } = step;
      if (gives.length === 0 || flaw.goesOn) return ask(request, next);
      commit(() => {
        if (round !== next || isDead) return;
        if (log.apply(handoverTransaction(log.view, next.base, gives))) ask(request, next);
        else round = undefined;
      });
      return;
    }
    round = undefined;
    if (step.type === 'again' && step.known !== undefined) learn(step.known);
    if (step.type !== 'decided') return;
    const { charter } = step;
    parts.decided(charter);
    learn(charter);
    for (const other of names) {
      if (random.float() >= parts.deaf) {
        storm.send(name, other, () => zones.get(other)!.learn(charter));
      }
    }
  };

  return {
    name,
    log,
    known,
    answer,
    learn,
    renewFor,
    renew,
    lookForSilence,
    isDead: () => isDead,
    isSilent: (zone: string): boolean => log.view.get(`/skein/zones/silent/${zone}`) !== undefined,
    hasGiven: (): boolean => (handoverRecord.read(log.view)?.version ?? 0) >= known().version,
    /** The namespaces that no other zone writes, if the protocol is correct. */
    sureHomes: (): readonly string[] => {
      if (isDead) return [];
      const charter = known();
      const homes = Object.entries(charter.namespaces).filter(([, { home }]) => home === name);
      if (homes.length === 0) return [];
      const valid = [...held].filter(([, untilMs]) => untilMs > clockMs()).map(([zone]) => zone);
      const isConfirmed = isQuorum(charter, new Set(valid));
      const facts = { self: name, charter, given: handoverRecord.read(log.view), isConfirmed };
      return homes.map(([one]) => one).filter((one) => homeRight(facts, one) === 'surely');
    },
    change: (desired: CharterEdit): void => {
      if (round !== undefined || isDead) return;
      const counter = (voteOf(log.view)?.promised.counter ?? 0) + 1 + random.integer(2);
      const ballot = { counter, id: `${name} ${tries++}` };
      const next = (base: Charter) => {
        const made = nextCharter(base, desired);
        return made.ok ? ok(flaw.next?.(made.value) ?? made.value) : made;
      };
      const [begun, step] = beginRound({ self: name, ballot, base: known(), next });
      take([begun, step]);
      storm.after(PATIENCE_MS, () => {
        if (round?.ballot === ballot) round = undefined;
      });
    },
    /** An operator declares the other voters lost. */
    recover: (): void => {
      const { charter, transaction } = recoverCharter(log.view, known(), name, storm.nowMs());
      if (!log.apply(transaction)) throw new Error('a recovery lost a race against nobody');
      round = undefined;
      parts.decided(charter);
      parts.changed();
    },
    /** All its machines are off: what was in memory is lost. */
    die: (): void => {
      isDead = true;
      round = undefined;
      watch = undefined;
      held.clear();
    },
    /** A new leader gives each lease its full term. */
    live: (): void => {
      isDead = false;
      for (const one of names) log.keepUntil(reachableKey(one), clockMs() + ZONE_LEASE_MS);
    },
  };
}
