// Silences: they suppress notifications for known alerts for a while. Pure.

import { z } from 'zod';
import { defineRecords, type RecordValue, type StoreView } from '../../../consensus/index.ts';
import type { Stored } from '../../kinds/kinds.ts';
import { matchesLabels, parseLabelSelector } from '../../kinds/values/label-selectors.ts';
import type { ObjectView } from '../../objects/objects.ts';
import type { RecordRule } from '../../objects/store/proposed-writes.ts';
import { isOrphan, silencesPrefix, type AlertProblem } from './alert.ts';

/** The API resource through which silences are set. */
export const SILENCES = 'alertsilences';
export const NAMESPACE_SILENCES = 'namespacesilences';
export const SILENCES_LIMIT = 200;
/** A problem that needs a longer silence should be fixed, or not be sent to any receiver. */
const LONGEST_SECONDS = 31 * 86_400;

const text = (length: number) => z.string().max(length);

export const silenceRequest = z.object({
  /** The alert rule to silence; absent to silence every rule. */
  rule: text(64).optional(),
  /** The name of an alert's subject or of a machine; for a user's rule, the value of a label. */
  name: text(253).optional(),
  /** A selector over the labels of alerts. */
  selector: text(1_024)
    .refine(
      (selector) => parseLabelSelector(selector).ok,
      'must be a selector such as namespace=shop',
    )
    .optional(),
  seconds: z.number().int().min(60).max(LONGEST_SECONDS),
  why: text(500).min(1),
});

const silenceSchema = silenceRequest.omit({ seconds: true }).extend({
  selector: z.string().optional(),
  untilMs: z.number(),
  setAtMs: z.number(),
  by: z.string(),
  /** Set for a silence that applies only to the alerts of this namespace. */
  namespace: z.string().exactOptional(),
  namespaceUid: z.string().exactOptional(),
  /** Set on the silence of a namespace if its author may also silence the receivers of the zone. */
  isForAllReceivers: z.boolean().exactOptional(),
});
export type Silence = RecordValue<typeof silenceSchema>;

/** By name. */
export const silenceRecords = defineRecords<Silence>(silencesPrefix, silenceSchema);

/** By name, without those of deleted namespaces. */
export const silencesIn = (
  records: Pick<StoreView, 'range'>,
  view: Pick<ObjectView, 'get'>,
): ReadonlyMap<string, Silence> =>
  new Map([...silenceRecords.list(records)].filter(([, silence]) => !isOrphan(silence, view)));

/** An alert's labels, as selectors and receiving programs see them. */
export const labelsOf = (problem: AlertProblem): Readonly<Record<string, string>> => {
  const { rule, severity, kind, namespace, name, machines = [], sample } = problem;
  if (sample !== undefined) return { severity, ...sample.labels, alertname: rule, namespace };
  return {
    alertname: rule,
    severity,
    ...(namespace !== '' && { namespace }),
    kind,
    name,
    ...(machines.length === 1 && { machine: machines[0]! }),
  };
};

/** Caches parsed selectors, because each silence is compared with every alert. */
const selectors = new WeakMap<Silence, ReturnType<typeof parseLabelSelector>>();

const matchesSilence = (silence: Silence, problem: AlertProblem): boolean => {
  const { rule, name, selector, namespace = problem.namespace } = silence;
  if (namespace !== problem.namespace) return false;
  const {
    alertname: _rule,
    namespace: _namespace,
    severity: _severity,
    ...own
  } = problem.sample?.labels ?? {};
  const names = [problem.name, ...(problem.machines ?? []), ...Object.values(own)];
  const read = selectors.get(silence) ?? parseLabelSelector(selector ?? '');
  selectors.set(silence, read);
  return (
    (rule === undefined || rule === problem.rule) &&
    (name === undefined || names.includes(name)) &&
    read.ok &&
    matchesLabels(read.value, labelsOf(problem))
  );
};

/** Machines that an operator has drained or cordoned: their problems are expected. */
export const withdrawnNodes = (nodes: readonly Stored<'Node'>[]): ReadonlySet<string> =>
  new Set(
    nodes.filter(({ spec }) => spec?.unschedulable === true).map(({ metadata }) => metadata.name),
  );

export const isForAllReceivers = (silence: Silence): boolean =>
  silence.namespace === undefined || silence.isForAllReceivers === true;

/** Why an alert is silenced; undefined if it is not. */
export function silencedBy(
  problem: AlertProblem,
  silences: Iterable<Silence>,
  withdrawn: ReadonlySet<string>,
  nowMs: number,
): string | undefined {
  for (const silence of silences) {
    if (silence.untilMs > nowMs && matchesSilence(silence, problem)) {
      return `${silence.by}: ${silence.why}`;
    }
  }
  const { machines = [] } = problem;
  const isOfMachines = problem.namespace === '' && machines.length > 0;
  // The alert is still sent if it also concerns a machine that is in service.
  return isOfMachines && machines.every((name) => withdrawn.has(name))
    ? `${machines.join(', ')} ${machines.length === 1 ? 'is' : 'are'} cordoned for maintenance`
    : undefined;
}

/**
 * Silences are set through the `alertsilences` resource, and the leader has already checked the user's access to it.
 * Through `namespacesilences`, only silences of the request's namespace are written. Expired silences may be deleted.
 */
export const silenceRule = (duty: string): RecordRule => ({
  prefix: silencesPrefix,
  refuse: ({ key, value }, { behalf }) => {
    if (behalf?.type === 'user' && behalf.action.resource === NAMESPACE_SILENCES) {
      const { namespace } = behalf.action;
      const isOwn =
        key.startsWith(`${silencesPrefix}${namespace}.`) &&
        (value === undefined || silenceRecords.parse(value)?.namespace === namespace);
      return isOwn ? undefined : `only the silences of namespace ${namespace} may be written`;
    }
    const isSetting = behalf?.type === 'user' && behalf.action.resource === SILENCES;
    const isTidying = behalf?.type === 'duty' && behalf.duty === duty && value === undefined;
    return isSetting || isTidying ? undefined : 'only users may set silences';
  },
});
