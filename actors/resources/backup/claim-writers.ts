// The pods that may write to a claim during a backup: runs their hooks, and freezes their containers.

import { SkeinError, unwrap } from '../../../runtime/index.ts';
import type { Stored } from '../../kinds/kinds.ts';
import { backupHookOf, type HookPhase } from '../../kinds/pod/backup-hooks.ts';
import { isPodTerminal } from '../../kinds/pod/pod-status.ts';
import type {
  ContainerDriver,
  ContainerStatus,
} from '../../node/containers/driver/container-driver.ts';
import { runCommand } from '../../node/containers/driver/run-command.ts';
import type { ObjectView } from '../../objects/objects.ts';
import { claimNamesOf } from '../../objects/storage/volume-claims.ts';

export interface MountedClaim {
  readonly driver: ContainerDriver;
  readonly view: Pick<ObjectView, 'list'>;
  readonly namespace: string;
  readonly claim: string;
  /** This peer's node. */
  readonly node: string | undefined;
}

const writersOf = ({ view, namespace, claim }: MountedClaim): readonly Stored<'Pod'>[] =>
  view
    .list('Pod', namespace)
    .filter((pod) => !isPodTerminal(pod) && claimNamesOf(pod).includes(claim))
    .filter(({ spec }) =>
      spec?.containers.some(({ volumeMounts = [] }) => volumeMounts.length > 0),
    );

const runningIn = async (
  { driver }: MountedClaim,
  { metadata }: Stored<'Pod'>,
): Promise<readonly ContainerStatus[]> =>
  unwrap(await driver.containers(metadata.uid)).filter(({ state }) => state === 'running');

/** The ids of the running containers. Throws if they cannot be frozen. */
export async function freezableWriters(mounted: MountedClaim): Promise<readonly string[]> {
  const ids: string[] = [];
  for (const pod of writersOf(mounted)) {
    if (pod.spec?.nodeName !== mounted.node && pod.status?.phase === 'Running')
      throw new SkeinError('invalid', `pod ${pod.metadata.name} uses the claim on another node`);
    ids.push(...(await runningIn(mounted, pod)).map(({ id }) => id));
  }
  if (ids.length > 0 && mounted.driver.freeze === undefined)
    throw new SkeinError('invalid', 'its pods run as processes');
  return ids;
}

/** Returns the function that thaws them, which throws if anything may have written meanwhile. */
export async function freezeWriters(
  mounted: MountedClaim,
  timeoutMs: number,
): Promise<() => Promise<void>> {
  const ids = await freezableWriters(mounted);
  if (ids.length === 0)
    throw new SkeinError(
      'invalid',
      'its files change, although none of its containers runs on this node',
    );
  const { thaw } = await mounted.driver.freeze!(ids, timeoutMs);
  return async () => {
    await thaw();
    if ((await freezableWriters(mounted)).some((id) => !ids.includes(id)))
      throw new SkeinError('conflict', 'a container started while the others were frozen');
  };
}

/** Runs the hooks in the pods that run on this node. Resolves with whether any has succeeded. */
export async function runBackupHooks(mounted: MountedClaim, phase: HookPhase): Promise<boolean> {
  let hasSucceeded = false;
  for (const pod of writersOf(mounted)) {
    const hook = unwrap(backupHookOf(pod, phase));
    const running = hook === undefined ? [] : await runningIn(mounted, pod);
    if (hook === undefined || running.length === 0) continue;
    const container = running.find(({ name }) => name === hook.container);
    const ended =
      container && (await runCommand(mounted.driver, container.id, hook.command, hook.timeoutMs));
    if (ended?.ok === true && ended.value.exitCode === 0) hasSucceeded = true;
    else if (!hook.mayFail) {
      const why =
        ended === undefined
          ? `container ${hook.container} does not run`
          : ended.ok
            ? `exit code ${ended.value.exitCode}: ${ended.value.output.trim()}`
            : ended.error.message;
      throw new SkeinError(
        'invalid',
        `the ${phase}-backup hook of pod ${pod.metadata.name} failed: ${why}`,
      );
    }
  }
  return hasSucceeded;
}
