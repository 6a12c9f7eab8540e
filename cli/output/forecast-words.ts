// What a loss means for one workload or claim, in the words that the CLI and the dashboard share.

import type {
  ClaimForecast,
  WorkloadForecast,
} from '../../actors/resources/protection/forecast.ts';

export function outcomeText({
  outcome,
  seconds,
  why,
  missingImages = [],
}: WorkloadForecast): string {
  const registry =
    missingImages.length === 0 ? '' : `, if a registry supplies ${missingImages.join(', ')}`;
  const texts = {
    continues: 'keeps serving from its other replicas',
    shrinks: `keeps serving with fewer replicas: ${why}`,
    restarts: `is replaced in about ${seconds} s${registry}`,
    stops: `stops: ${why}`,
  };
  return texts[outcome];
}

export function dataLossText({ loses, why }: ClaimForecast): string {
  const texts = {
    nothing: 'loses nothing',
    recent: 'loses its last writes',
    all: 'loses all its data',
  };
  return `${texts[loses]}: ${why}`;
}
