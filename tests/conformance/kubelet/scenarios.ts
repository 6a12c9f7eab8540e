// All recorded scenarios.

import { NODES } from './cluster.ts';
import { CONNECTION_SCENARIOS } from './connection-scenarios.ts';
import { generatedScenario } from './generated-pods.ts';
import { LIFECYCLE_SCENARIOS } from './lifecycle-scenarios.ts';
import { container, image, NEVER, podOf } from './manifests.ts';
import { awaitFact, scenariosOf, type Scenario } from './scenario.ts';
import { START_SCENARIOS } from './start-scenarios.ts';
import { TERMINATION_SCENARIOS } from './termination-scenarios.ts';
import { VIEW_SCENARIOS } from './view-scenarios.ts';
import { VOLUME_SCENARIOS } from './volume-scenarios.ts';

const IMAGES = ['busybox:1', 'web:1', 'user:1', 'named:1', 'entrypoint:1', 'node:1'] as const;
const containers = IMAGES.map((name, i) =>
  container(`c${i}`, '', {
    image: image(name),
    command: name === 'node:1' ? ['node', '-v'] : ['true'],
  }),
);

/** Runs first, so that no scenario's Events depend on which scenarios ran before it. */
export const PULL_IMAGES: Scenario = scenariosOf({
  images: [
    ...NODES.map((name) =>
      podOf({ ...NEVER, containers, nodeSelector: { 'kubernetes.io/hostname': name } }, { name }),
    ),
    ...NODES.map((name) => awaitFact(`${name}.phase`, /Succeeded/)),
  ],
})[0]!;

/** Seeds of the generator that once showed a difference. */
const SEEDS: readonly number[] = [10, 15, 19, 24, 52, 573, 593, 632, 833, 873];

export const SCENARIOS: readonly Scenario[] = [
  ...CONNECTION_SCENARIOS,
  ...TERMINATION_SCENARIOS,
  ...LIFECYCLE_SCENARIOS,
  ...START_SCENARIOS,
  ...VOLUME_SCENARIOS,
  ...VIEW_SCENARIOS,
  ...SEEDS.map(generatedScenario),
];
