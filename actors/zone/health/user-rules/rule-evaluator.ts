// The duty that evaluates users' alerting rules, and stores their alerts for the notifier.
//
// All state except the schedule is in the store, so the duty's next holder continues where this one stopped.
// Namespaces take turns, one rule at a time, so that costly rules delay only their own namespace.

import type { Store } from '../../../../consensus/index.ts';
import { asSkeinError, createPace, SkeinError } from '../../../../runtime/index.ts';
import type { LoopDefinition, StepContext } from '../../../../runtime/index.ts';
import { uidOfNamespace } from '../../../objects/namespace-uid.ts';
import type { Objects } from '../../../objects/objects.ts';
import { inNameOf } from '../../../objects/store/object-store.ts';
import type { RecordRule } from '../../../objects/store/proposed-writes.ts';
import type { LeafSource } from '../../../promql/leaf.ts';
import { EVALUATION_WORK_LIMIT } from '../../../promql/query-budget.ts';
import { shortened } from '../../../promql/query-error.ts';
import { evaluateRule } from '../../../promql/rules/rule-evaluation.ts';
import { lockCompare, loopWork, type DutyDefinition, type DutyLock } from '../../duties/duty.ts';
import type { NotificationSource } from '../notification.ts';
import { hasEvaluatedRules, namespacesWithRules, rulesOfNamespace } from './namespace-rules.ts';
import { watchRules, type NamespaceRule } from './namespace-rules.ts';
import { ruleOutcome, type RuleOutcome } from './rule-outcome.ts';
import { activeAlerts, alertChanges, freeAlerts, namespacesWithState } from './rule-records.ts';
import { RULE_STATE_PREFIX, staleChanges, statusChange, storedAlerts } from './rule-records.ts';
import type { AlertChange, RulePlace } from './rule-records.ts';

export const RULES_DUTY = 'alert-rules';

/** How many namespaces evaluate a rule at the same time. */
const CONCURRENT_RULES_LIMIT = 4;
/** The alerts in one transaction. */
const CHANGES_LIMIT = 20;
/** A step begins no rule after this time, so that the next step reads changed rules. */
const STEP_TIMEOUT_MS = 5_000;

export interface RuleDependencies {
  readonly store: Pick<Store, 'transact' | 'view'>;
  readonly objects: Pick<Objects, 'view'>;
  readonly series: () => Pick<LeafSource, 'answer' | 'openBudget'>;
  readonly source: () => NotificationSource;
}

interface Evaluator extends RuleDependencies {
  readonly lock: DutyLock;
  /** By namespace, in the order of their next turns. */
  readonly schedules: Map<string, readonly ScheduledRule[]>;
}

interface ScheduledRule {
  readonly rule: NamespaceRule;
  /** By the monotonic clock. */
  dueMs: number;
  /** The time of the last evaluation, by the wall clock. */
  lastMs?: number;
}

/** Throws if a write fails, so that the loop retries. */
async function write({ store, lock }: Evaluator, changes: readonly AlertChange[]): Promise<void> {
  const wanted = changes.filter((change) => change.length > 0);
  for (let from = 0; from < wanted.length; from += CHANGES_LIMIT) {
    const written = await store.transact(
      { compare: [lockCompare(lock)], success: wanted.slice(from, from + CHANGES_LIMIT).flat() },
      inNameOf({ type: 'duty', duty: RULES_DUTY }),
    );
    if (!written.ok) throw written.error;
    if (!written.value.succeeded) throw new SkeinError('unavailable', 'the duty has moved');
  }
}

/** Reads a namespace's rules again. They are all evaluated at once. */
async function reload(evaluator: Evaluator, namespace: string, nowMs: number): Promise<void> {
  const { objects, store, schedules } = evaluator;
  const { rules } = rulesOfNamespace(objects.view, namespace);
  const scheduled = rules.map((rule) => ({ rule, dueMs: nowMs }));
  if (rules.length === 0) schedules.delete(namespace);
  else schedules.set(namespace, scheduled);
  await write(evaluator, staleChanges(store.view, namespace, new Set(rules.map(({ key }) => key))));
}

async function evaluate(evaluator: Evaluator, place: RulePlace, nowMs: number) {
  const { rule, namespace, namespaceUid } = place;
  const { view: records } = evaluator.store;
  const stored = storedAlerts(records, namespace, rule.key);
  const before = activeAlerts(
    records,
    stored.filter((alert) => alert.namespaceUid === namespaceUid),
  );
  const series = evaluator.series();
  const user = `rules:${namespace}`;
  const budget = series.openBudget(EVALUATION_WORK_LIMIT, user);
  const { cluster, dashboard: externalUrl } = evaluator.source();
  try {
    const context = { namespace, namespaceUid, cluster, externalUrl, nowMs, budget, user };
    const result = await evaluateRule(rule, series, context);
    return ruleOutcome(rule, before, result, freeAlerts(records, namespace), nowMs);
  } catch (error) {
    // As in Prometheus, a failed evaluation neither fires nor resolves an alert.
    return {
      alerts: [...before.values()],
      error: shortened(asSkeinError(error).message),
    } satisfies RuleOutcome;
  } finally {
    budget.close();
  }
}

const LATE = "it is evaluated less often than its interval, because the namespace's rules are slow";

async function runRule(
  evaluator: Evaluator,
  namespace: string,
  scheduled: ScheduledRule,
  { clock }: StepContext,
): Promise<void> {
  const { rule, dueMs, lastMs } = scheduled;
  const { view: records } = evaluator.store;
  const isLate = clock.monotonicMs() - dueMs >= rule.intervalMs;
  // Evaluations are exactly one interval apart, so that `for: 1m` does not miss its minute by a millisecond.
  const plannedMs = (lastMs ?? -Infinity) + rule.intervalMs;
  const isOnPlan = !isLate && Math.abs(clock.wallMs() - plannedMs) < rule.intervalMs;
  const nowMs = isOnPlan ? plannedMs : clock.wallMs();
  scheduled.lastMs = nowMs;
  scheduled.dueMs = (isOnPlan ? dueMs : clock.monotonicMs()) + rule.intervalMs;
  const place = {
    rule,
    namespace,
    namespaceUid: uidOfNamespace(evaluator.objects.view, namespace),
  };
  const { alerts, error, warning }: RuleOutcome = await evaluate(evaluator, place, nowMs);
  const status = { error, warning: warning ?? (isLate ? LATE : undefined) };
  await write(evaluator, [
    ...alertChanges(records, place, alerts, nowMs),
    statusChange(records, place, status, nowMs),
  ]);
}

/** Evaluates the rules that are due. Returns when each is done, or after `STEP_TIMEOUT_MS`. */
async function runDueRules(evaluator: Evaluator, context: StepContext): Promise<void> {
  const { schedules } = evaluator;
  const { clock, signal } = context;
  const untilMs = clock.monotonicMs() + STEP_TIMEOUT_MS;
  const pace = createPace(clock);
  const turns = [...schedules.keys()];
  const work = async (): Promise<void> => {
    while (turns.length > 0 && !signal.aborted && clock.monotonicMs() < untilMs) {
      const namespace = turns.shift()!;
      const rules = schedules.get(namespace)!;
      const first = rules.reduce((a, b) => (b.dueMs < a.dueMs ? b : a));
      if (first.dueMs > clock.monotonicMs()) continue;
      schedules.delete(namespace);
      schedules.set(namespace, rules);
      await runRule(evaluator, namespace, first, context);
      turns.push(namespace);
      await pace.rest();
    }
  };
  const ended = await Promise.allSettled(Array.from({ length: CONCURRENT_RULES_LIMIT }, work));
  for (const one of ended) if (one.status === 'rejected') throw one.reason;
}

function rulesLoop(deps: RuleDependencies, lock: DutyLock): LoopDefinition {
  const evaluator: Evaluator = { ...deps, lock, schedules: new Map() };
  const { store, objects } = deps;
  const changed = new Set<string>();
  const changeAll = (): void => {
    for (const name of namespacesWithRules(objects.view)) changed.add(name);
    for (const name of namespacesWithState(store.view)) changed.add(name);
  };
  return {
    watch: ({ wake }) => {
      changeAll();
      const stop = watchRules(objects.view, (namespace) => {
        if (namespace === undefined) changeAll();
        else changed.add(namespace);
        wake();
      });
      return [stop];
    },
    step: async (context) => {
      const { clock } = context;
      const pace = createPace(clock);
      for (const namespace of Array.from(changed)) {
        changed.delete(namespace);
        await reload(evaluator, namespace, clock.monotonicMs()).catch((error: unknown) => {
          changed.add(namespace);
          throw error;
        });
        await pace.rest();
      }
      await runDueRules(evaluator, context);
      if (evaluator.schedules.size === 0) return undefined;
      const all = [...evaluator.schedules.values()].flat();
      const nextMs = all.reduce((least, { dueMs }) => Math.min(least, dueMs), Infinity);
      return Math.max(1, Math.ceil(nextMs - clock.monotonicMs()));
    },
  };
}

export function rulesDuty(deps: RuleDependencies): DutyDefinition {
  const { store, objects } = deps;
  /** Cached, because finding the rules reads the text of all ConfigMaps. */
  let hasRules: boolean | undefined;
  return {
    name: RULES_DUTY,
    writes: {},
    isMovable: true,
    need: {
      exists: () =>
        (hasRules ??= hasEvaluatedRules(objects.view)) || namespacesWithState(store.view).size > 0,
      watch: (changed) => {
        hasRules = undefined;
        return watchRules(objects.view, () => {
          hasRules = undefined;
          changed();
        });
      },
    },
    spawn: loopWork(RULES_DUTY, (lock) => rulesLoop(deps, lock)),
  };
}

export const ruleStateRule: RecordRule = {
  prefix: RULE_STATE_PREFIX,
  refuse: (_record, { behalf }) =>
    behalf?.type === 'duty' && behalf.duty === RULES_DUTY
      ? undefined
      : 'only the duty that evaluates alerting rules may write their state',
};
