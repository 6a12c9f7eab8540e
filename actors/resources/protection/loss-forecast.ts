// The one function that says what the loss of a machine or zone would stop and lose, and its API resource.

import type { ExtraResource } from '../../api/extra-resources.ts';
import { charterOf, ownZone } from '../../objects/federation/charter.ts';
import type { ObjectView } from '../../objects/objects.ts';
import { keepsMajority } from '../../objects/federation/writer-status.ts';
import { apiVersion, refuse, reply } from '../extra-replies.ts';
import { gatherFacts, type ForecastDependencies, type ForecastFacts } from './forecast-facts.ts';
import type { Forecast, Loss } from './forecast.ts';
import { machineLoss } from './machine-loss.ts';
import { zoneLoss } from './zone-loss.ts';

/** A machine must be of this zone. For one that is lost already, the result says what is missing now. */
export function forecastLoss(
  facts: ForecastFacts,
  { type, name }: Loss,
  namespaces: readonly string[],
): Forecast {
  if (type === 'machine') return machineLoss(facts, name, namespaces);
  const effects = namespaces.map((namespace) => zoneLoss(facts, name, namespace));
  return {
    workloads: effects.flatMap(({ workloads }) => workloads),
    claims: effects.flatMap(({ claims }) => claims),
    keepsQuorum: keepsMajority(facts.records, name),
  };
}

export const allNamespaces = (view: ObjectView): readonly string[] =>
  [...view.keys('Namespace')].map(({ name }) => name);

export function lossForecasts(deps: ForecastDependencies): ExtraResource {
  const {
    objects: { view },
    store,
  } = deps;
  return {
    plural: 'lossforecasts',
    singular: 'lossforecast',
    kind: 'LossForecast',
    description:
      'What the loss of a machine of this zone, named `machine.NAME`, or of a zone, named `zone.NAME`, would stop ' +
      'and lose. It is computed from the present replicas, snapshots, images and capacity.',
    verbs: ['get'],
    handler: async ({ name: given }) => {
      const [, type, name = ''] = /^(machine|zone)\.(.+)$/.exec(given) ?? [];
      if (type !== 'machine' && type !== 'zone')
        return refuse('not-found', `"${given}" is neither machine.NAME nor zone.NAME`);
      const namespaces = allNamespaces(view);
      const facts = await gatherFacts(deps, namespaces);
      const forecast = forecastLoss(facts, { type, name }, namespaces);
      const isKnown =
        type === 'zone'
          ? name === ownZone(store.view) || Object.hasOwn(charterOf(store.view)?.zones ?? {}, name)
          : view.get('Node', '', name) !== undefined ||
            facts.voters.some((voter) => voter.name === name);
      // A removed machine or zone may still have the only copy of a claim.
      if (!isKnown && forecast.claims.length === 0)
        return refuse('not-found', `there is no ${type} "${name}"`);
      return reply({
        kind: 'LossForecast',
        apiVersion,
        metadata: { name: given },
        status: forecast,
      });
    },
  };
}
