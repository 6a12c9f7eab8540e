// What the steps of a rollout share.

import type { Application } from '../translate/context.ts';
import type { Plan } from './plan.ts';
import type { Progress } from './progress.ts';
import type { ProjectContext } from './project-objects.ts';

export interface Rollout extends ProjectContext {
  readonly app: Application;
  readonly plan: Plan;
  /** The names of the services that run again although they are unchanged. */
  readonly reruns: ReadonlySet<string>;
  readonly timeoutMs: number;
}

/** The services whose workloads are applied, by name. */
export type Tracked = Map<string, { progress: Progress; milestone: string; sinceMs: number }>;
