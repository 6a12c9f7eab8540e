// The diagnoser's core: follows each symptom to its root cause, and groups the consequences under it. Pure.
//
//   URL -> Ingress or route -> Service -> workload, pod, container -> claim -> node -> zone
//                                 ^------ dependency ----'

import { IMPACTS, type Impact, type Subject } from '../../objects/health/finding.ts';
import { idOf } from './alert.ts';
import { ROUTE_DOWN } from './symptoms/route-symptoms.ts';
import type { Observations, Symptom } from './symptoms/symptom.ts';
import { symptomsOf } from './symptoms/symptoms.ts';

/** A root cause and its consequences, before evidence is looked up. */
export interface RootCause {
  readonly symptom: Symptom;
  readonly consequences: readonly Symptom[];
  /** The worst impact among them all. */
  readonly impact: Impact;
}

export interface Scope {
  /** Causes in other namespaces are not followed. Empty for no limit. */
  readonly namespace: string;
  /** Whether symptoms count that are still normal, such as a pod that is starting. */
  readonly includesNormal: boolean;
}

/** A symptom, the symptom that causes it, and so on to the root cause. */
type Chain = readonly Symptom[];

export interface CauseFinder {
  readonly symptomsOf: (subject: Subject) => readonly Symptom[];
  /** The chains that begin with these symptoms. */
  readonly chainsOf: (symptoms: readonly Symptom[]) => readonly Chain[];
}

const isWorse = (one: Impact, than: Impact): boolean =>
  IMPACTS.indexOf(one) < IMPACTS.indexOf(than);

/** Whether `cause` is grave enough to explain a symptom of the object that depends on it. */
function explains(cause: Symptom, effect: Symptom): boolean {
  if (effect.rule === ROUTE_DOWN || cause.kind === 'Service')
    return (
      cause.impact === 'outage' || ['selector-mismatch', 'scaled-to-zero'].includes(cause.rule)
    );
  return cause.impact !== 'note' && (cause.impact !== 'risk' || cause.kind === 'Zone');
}

export function createCauseFinder(seen: Observations, scope: Scope): CauseFinder {
  const cache = new Map<string, readonly Symptom[]>();
  const cached = (subject: Subject): readonly Symptom[] => {
    const id = idOf(subject);
    if (!cache.has(id)) cache.set(id, symptomsOf(subject, seen));
    return cache.get(id)!;
  };
  const isVisible = ({ namespace }: Subject): boolean =>
    scope.namespace === '' || ['', scope.namespace].includes(namespace);
  const counts = ({ normalUntilMs = 0, sinceMs = 0 }: Symptom): boolean =>
    normalUntilMs <= seen.nowMs || (scope.includesNormal && sinceMs <= seen.nowMs + 1_000);

  /** `visited` ends the search where workloads depend on each other. */
  function chainOf(symptom: Symptom, visited = new Set<Symptom>()): Chain | undefined {
    if (visited.has(symptom)) return undefined;
    visited.add(symptom);
    for (const subject of (symptom.causes ?? []).filter(isVisible)) {
      for (const cause of cached(subject).filter((one) => explains(one, symptom))) {
        const rest = chainOf(cause, visited);
        if (rest !== undefined) return [symptom, ...rest];
      }
    }
    return symptom.rule !== ROUTE_DOWN && counts(symptom) ? [symptom] : undefined;
  }

  return {
    symptomsOf: cached,
    chainsOf: (symptoms) => {
      const chains = symptoms.map((one) => chainOf(one)).filter((chain) => chain !== undefined);
      // What is down by its own fault is not also a consequence of another.
      const down = chains.flatMap(([first, ...rest]) =>
        rest.length === 0 && first!.impact === 'outage' ? [idOf(first!)] : [],
      );
      return chains.filter((chain) => chain.length === 1 || !down.includes(idOf(chain[0]!)));
    },
  };
}

/** One root cause for each subject that is at fault: its first symptom among the chains. */
export function rootCauses(chains: readonly Chain[]): readonly RootCause[] {
  const roots = new Map<
    string,
    { readonly symptom: Symptom; readonly consequences: Map<string, Symptom> }
  >();
  for (const chain of chains) {
    const symptom = chain.at(-1)!;
    const root = roots.getOrInsertComputed(idOf(symptom), () => ({
      symptom,
      consequences: new Map<string, Symptom>(),
    }));
    for (const effect of chain.slice(0, -1).toReversed()) {
      if (!root.consequences.has(idOf(effect))) root.consequences.set(idOf(effect), effect);
    }
  }
  return [...roots.values()].map(({ symptom, consequences }) => {
    const sorted = [...consequences.values()].sort(
      (a, b) => IMPACTS.indexOf(a.impact) - IMPACTS.indexOf(b.impact),
    );
    const impact =
      sorted[0] !== undefined && isWorse(sorted[0].impact, symptom.impact)
        ? sorted[0].impact
        : symptom.impact;
    return { symptom, consequences: sorted, impact };
  });
}
