// Pulls the images of a Compose project within the user's timeout, for a deployment or ahead of one.

import { type Resolution, resolveImages } from './image-resolution.ts';
import { architecturesOf } from './images.ts';
import { pulledServices, recordedImages } from './project-images.ts';
import { withProjectLock } from './project-lock.ts';
import type { ComposeProject } from '../project.ts';
import type { Application } from '../translate/context.ts';
import { refused } from '../../shell/failure.ts';
import type { ProjectContext } from './project-objects.ts';
import type { ServiceImage } from '../translate/service-image.ts';
import { ensureNamespace } from './deployment.ts';
import { withDeadline } from '../../client/waiting.ts';

export interface PullOptions {
  readonly project: ComposeProject;
  /** The translation without resolved images. */
  readonly draft: Application;
  /** Overrides `pull_policy`. */
  readonly policy: string | undefined;
  /** Whether the user has agreed in advance to pass their registry logins on. */
  readonly passesLogins: boolean;
  readonly timeoutMs: number;
  /** Those of the cluster's machines, if the caller has read them. */
  readonly architectures?: readonly string[];
}

/** Runs `work` with what it needs to pull the project's images, and explains its interruption. */
export async function withResolution<T>(
  { objects, terminal }: ProjectContext,
  { project, draft, policy, passesLogins, timeoutMs, architectures: known }: PullOptions,
  work: (resolution: Resolution) => Promise<T>,
): Promise<T> {
  const architectures = known ?? (await architecturesOf(objects, draft.zones.length > 0));
  try {
    return await work({
      objects,
      project,
      draft,
      policy,
      terminal,
      architectures,
      passesLogins,
      inTime: (pull) => withDeadline(objects.client, terminal.interrupted, timeoutMs, pull),
    });
  } catch (error) {
    if (terminal.interrupted.aborted) throw refused('Interrupted. No service was changed.');
    if ((error as Error).name !== 'TimeoutError') throw error;
    throw refused(
      `An image is not pulled after ${timeoutMs / 1_000} s (--timeout). No service was changed.`,
    );
  }
}

export interface PullResult {
  readonly key: string;
  readonly state: 'skipped' | 'pulled' | 'unchanged' | 'new';
  readonly digest?: string | undefined;
}

const digestOf = (image: ServiceImage | undefined): string | undefined =>
  image?.loadedDigest ?? image?.name.split('@')[1];

/** Records the newest images of these services, which the next deployment uses. */
export async function pullServices(
  { objects: unlocked, terminal }: ProjectContext,
  keys: readonly string[],
  options: Omit<PullOptions, 'policy'>,
): Promise<readonly PullResult[]> {
  await ensureNamespace(unlocked, options.draft);
  return withProjectLock(unlocked, terminal, async ({ objects }) => {
    const { project, images: before } = await recordedImages(objects, options.project, false);
    const pulled = pulledServices(project).filter(
      (key) => keys.includes(key) && project.model.services[key]?.pull_policy !== 'never',
    );
    const images = await withResolution(
      { objects, terminal },
      { ...options, project, policy: 'always' },
      (resolution) => resolveImages(resolution, pulled),
    );
    return keys.map((key): PullResult => {
      if (!pulled.includes(key)) return { key, state: 'skipped' };
      const digest = digestOf(images.get(key));
      if (digest === undefined) return { key, state: 'pulled' };
      return { key, digest, state: digest === digestOf(before.get(key)) ? 'unchanged' : 'new' };
    });
  });
}
