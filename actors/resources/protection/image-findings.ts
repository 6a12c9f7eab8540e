// The doctor's findings about running workloads whose images a new pod may not get.

import { createPace } from '../../../runtime/index.ts';
import type { Stored } from '../../kinds/kinds.ts';
import type { FederationProblem } from '../../node/health/examination.ts';
import { surveySupply } from '../../node/images/supply-actor.ts';
import {
  imageObstacle,
  isRefused,
  restartObstacle,
  sourceProblem,
  type SupplyFacts,
} from '../../objects/images/image-supply.ts';
import { isServing } from '../../objects/maintenance/workloads.ts';
import { trialPlacement } from '../../zone/scheduling/trial-placement.ts';
import type { ForecastDependencies } from './forecast-facts.ts';
import { isApplicationPod, workloadOf } from './machine-loss.ts';

type Pod = Stored<'Pod'>;

const check = 'image supply';
/** More workloads are not examined. */
const WORKLOADS_LIMIT = 1_000;

/** A fault if the loss of the pod's machine, or a restart, would leave it without an image. */
function findingOf(facts: SupplyFacts, pod: Pod): FederationProblem | undefined {
  const { kind, namespace, name } = workloadOf(facts, pod);
  const about = `${kind} ${namespace}/${name}`;
  const machine = pod.spec!.nodeName!;
  const { images = [] } = facts.supplyOf(pod) ?? {};
  const [anywhere] = images.flatMap((supply) => restartObstacle(pod, supply) ?? []);
  const obstacle =
    anywhere ??
    (isApplicationPod(pod) && kind !== 'Pod'
      ? imageObstacle(facts, pod, { machines: [machine], fate: 'lost' })
      : undefined);
  if (obstacle !== undefined) {
    const event = anywhere === undefined ? `the loss of ${machine}` : 'a restart';
    const sentence = `${about} is at risk from ${event}: ${obstacle.why}`;
    return { check, severity: 'fault', about, sentence, remedy: obstacle.remedy };
  }
  const refused = images.find(isRefused);
  if (refused === undefined) return undefined;
  const { why, remedy } = sourceProblem(namespace, refused);
  const sentence = `${about} depends on the machines that have its image: ${why}`;
  return { check, severity: 'note', about, sentence, remedy };
}

/** One note for all images whose state is unknown, if another machine might have to pull them. */
function uncheckedNote(
  { view, supplyOf }: SupplyFacts,
  pods: readonly Pod[],
): readonly FederationProblem[] {
  const unknown = pods
    .flatMap((pod) => supplyOf(pod)?.images ?? [])
    .filter(({ source }) => source === 'unknown');
  const [first] = unknown;
  if (first === undefined || view.list('Node').length < 2) return [];
  const more = new Set(unknown.map(({ image }) => image)).size - 1;
  const images = more === 0 ? first.image : `${first.image} and ${more} more`;
  const sentence = `it is unknown whether ${images} can still be pulled: ${first.why}`;
  return [{ check, severity: 'note', about: 'unknown', sentence }];
}

export async function imageFindings(
  deps: ForecastDependencies,
  maxAgeMs: number,
): Promise<readonly FederationProblem[]> {
  const { view } = deps.objects;
  const records = deps.store.view;
  // Jobs and Skein's own helper pods end by themselves.
  const lasting = view
    .list('Pod')
    .filter((pod) => isServing(pod) && (pod.spec?.restartPolicy ?? 'Always') === 'Always');
  const byWorkload = new Map(
    lasting.map((pod) => [JSON.stringify(workloadOf({ view }, pod)), pod]),
  );
  const pods = [...byWorkload.values()].slice(0, WORKLOADS_LIMIT);
  const supplyOf = await surveySupply(deps, pods, maxAgeMs);
  const facts = { view, records, tryPlacement: trialPlacement(view, records), supplyOf };
  const pace = createPace(deps.clock);
  const findings: FederationProblem[] = [];
  for (const pod of pods.filter((one) => supplyOf(one) !== undefined)) {
    const finding = findingOf(facts, pod);
    if (finding !== undefined) findings.push(finding);
    await pace.rest();
  }
  const skipped = byWorkload.size - pods.length;
  if (skipped > 0) {
    const sentence = `the images of ${skipped} workloads were not checked`;
    findings.push({ check, severity: 'note', about: 'skipped', sentence });
  }
  return [...findings, ...uncheckedNote(facts, pods)];
}
