// What the steps of a rollout share.

import type { Application, AppService } from '../translate/context.ts';
import type { Plan } from './plan.ts';
import type { Progress } from './progress.ts';
import type { ReleaseCheck } from './release-check.ts';
import type { ProjectContext } from './project-objects.ts';

export interface Rollout extends ProjectContext {
  readonly app: Application;
  readonly plan: Plan;
  /** The names of the services that run again although they are unchanged. */
  readonly reruns: ReadonlySet<string>;
  readonly timeoutMs: number;
}

export interface RunningRollout extends Rollout {
  /** The services of the project's last version. */
  readonly recorded: readonly AppService[];
}

export interface TrackedService {
  progress: Progress;
  milestone: string;
  sinceMs: number;
  /** Whether it has new pods in a spread namespace. */
  isNewAcrossZones?: boolean;
  check?: ReleaseCheck | undefined;
  /** Whether the applied workload keeps its old pods for the check. */
  isGated?: boolean;
  /** Whether the new version has been ready, although its check may have failed since. */
  hasServed?: boolean;
  /** Whether the check has failed without an old version to compare with. */
  isUncompared?: boolean;
  /** For a step of `pre_start`: the service that it has stopped. */
  stopped?: AppService | undefined;
  /** What the check has found, once it has passed. */
  checked?: string;
}

/** The services whose workloads are applied, by name. */
export type Tracked = Map<string, TrackedService>;

/** Compose carries on without a service that others depend on only with `required: false`. */
export function isOptional({ services }: Application, name: string): boolean {
  const uses = services.flatMap(({ dependencies }) =>
    dependencies.filter((one) => one.name === name),
  );
  return uses.length > 0 && uses.every(({ isRequired }) => !isRequired);
}
