// The API resource that shows whether a namespace would survive the loss of a machine or zone.

import type { ExtraResource } from '../../api/extra-resources.ts';
import { ownZone, spreadOf } from '../../objects/federation/charter.ts';
import { GOALS, goalOf, type SurvivalGoal } from '../../objects/storage/survival-goal.ts';
import { apiVersion, refuse, reply } from '../extra-replies.ts';
import { gatherFacts, type ForecastDependencies } from './forecast-facts.ts';
import { checkSurvival, type Survival } from './survival.ts';

/** An object of kind SurvivalReport in skein.dev/v1. */
export interface SurvivalReport {
  readonly status: Survival & {
    readonly storedGoal: SurvivalGoal | undefined;
    /** The other zones of a spread namespace. */
    readonly otherZones: readonly string[] | undefined;
    readonly isMet: boolean;
  };
}

export function survivalReports(deps: ForecastDependencies): ExtraResource {
  const { view } = deps.objects;
  return {
    namespaced: true,
    plural: 'survivalreports',
    singular: 'survivalreport',
    kind: 'SurvivalReport',
    description:
      'Whether the namespace would survive the loss of any one machine, named `machine`, or zone, named `zone`: ' +
      'what the cluster lacks, the claims that need another class, and the worst outcome for each workload.',
    verbs: ['get'],
    handler: async ({ namespace, name }) => {
      const goal = GOALS.find((one) => one === name);
      if (goal === undefined)
        return refuse('not-found', `the reports are named ${GOALS.join(' and ')}, not "${name}"`);

      const survival = await checkSurvival(
        await gatherFacts(deps, [namespace]),
        deps.clock,
        namespace,
        goal,
      );
      const status: SurvivalReport['status'] = {
        storedGoal: goalOf(view, namespace),
        otherZones: spreadOf(deps.store.view, namespace)?.among.filter(
          (zone) => zone !== ownZone(deps.store.view),
        ),
        isMet: survival.prerequisites.length + survival.gaps.length === 0,
        ...survival,
      };
      return reply({ kind: 'SurvivalReport', apiVersion, metadata: { name, namespace }, status });
    },
  };
}
