// Runs the pod through which files enter and leave a claim. It has the built-in image with `tar`, meets the Pod Security
// level `baseline`, and is used through `exec`, so the role `edit` is enough.

import { Writable } from 'node:stream';
import type {
  ContainerState,
  Pod,
  PodSpec,
  ResourceRequirements,
} from 'kubernetes-types/core/v1.d.ts';
import type { Client } from '../client/client.ts';
import { asFailure, refused, isForbidden } from '../shell/failure.ts';
import { runExec, type ExecStreams } from '../client/streams/exec-socket.ts';
import { pathTo } from '../client/streams/joined-terminal.ts';
import { podsWith } from './claim-holder.ts';
import { podProblem, hasPodEnded } from './claim-pods.ts';
import { BUILT_IN_TAR_IMAGE, isTemporary, type Stored } from '../../actors/index.ts';
import { UNDO_TIMEOUT_MS } from './storage-context.ts';
import { asTemporary, whileRenewed } from '../client/temporary-objects.ts';
import { cleanUp, waitFor } from '../client/waiting.ts';
import { randomHex } from '../../runtime/index.ts';

const TRANSFER_LABEL = 'skein.dev/volume-transfer';
/** Volumes may have to be provisioned, attached and checked first. */
const START_TIMEOUT_MS = 180_000;
const UNSCHEDULABLE_TIMEOUT_MS = 30_000;
const STDERR_LIMIT = 4_096;
/** Ends a minute after its last command, so that a killed client leaves no pod that uses the claim. */
const WAIT_SCRIPT = `trap exit TERM; idle=0
while [ $idle -lt 60 ]; do
  sleep 1; set -- /proc/[0-9]*
  if [ $# -gt 1 ]; then idle=0; else idle=$((idle + 1)); fi
done`;

export interface TransferTarget {
  readonly client: Client;
  readonly namespace: string;
  readonly claim: string;
  readonly interrupted: AbortSignal;
  /** For a claim without a volume: the constraints and all claims that decide on which machine it is created. */
  readonly placement?: Pick<PodSpec, 'affinity' | 'volumes'>;
}

export interface TransferPod {
  readonly name: string;
  /** Runs a shell script in the volume's directory. Resolves with its exit code and its error output. */
  readonly run: (
    script: string,
    args: readonly string[],
    streams?: Partial<Pick<ExecStreams, 'input' | 'out' | 'interrupted'>>,
  ) => Promise<{ readonly code: number; readonly error: string }>;
  /** Throws if another pod has begun to use the claim. */
  readonly checkAlone: () => Promise<void>;
}

const podsOf = ({ client, namespace, claim }: TransferTarget): Promise<readonly Stored<'Pod'>[]> =>
  podsWith(client, { namespace, name: claim });

/** A pod that is being deleted may still write. */
const usersOf = async (target: TransferTarget): Promise<readonly Stored<'Pod'>[]> =>
  (await podsOf(target)).filter((pod) => !hasPodEnded(pod));

function refuseUsers({ claim, namespace }: TransferTarget, users: readonly Stored<'Pod'>[]): void {
  if (users.length === 0) return;
  throw refused(
    `Volume ${claim} is in use by ${users.map(({ metadata }) => metadata.name).join(', ')}. Stop them with \`skein compose stop\` or \`skein scale\`, and retry when \`skein get pods -n ${namespace}\` no longer lists them.`,
  );
}

const isTransfer = ({ metadata }: Stored<'Pod'>): boolean =>
  metadata.labels?.[TRANSFER_LABEL] !== undefined;

/** Refuses a claim that an application uses, and waits for the end of other transfers and of backups. */
async function untilUnused(target: TransferTarget): Promise<void> {
  const readTransfers = async (): Promise<readonly Stored<'Pod'>[]> => {
    const users = await usersOf(target);
    refuseUsers(
      target,
      users.filter((pod) => !isTransfer(pod) && !isTemporary(pod)),
    );
    return users;
  };
  const remaining = await waitFor(target.client, target.interrupted, readTransfers, {
    until: (transfers) => transfers.length === 0,
    timeoutMs: START_TIMEOUT_MS,
  });
  refuseUsers(target, remaining);
}

function podOf(
  { claim, placement }: TransferTarget,
  name: string,
  resources: ResourceRequirements,
): Pod {
  const others = (placement?.volumes ?? [])
    .filter(({ persistentVolumeClaim }) => persistentVolumeClaim?.claimName !== claim)
    .map((volume, index) => ({ ...volume, name: `other-${index}` }));
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name, labels: { [TRANSFER_LABEL]: 'true' } },
    spec: {
      ...placement,
      restartPolicy: 'Never',
      terminationGracePeriodSeconds: 1,
      automountServiceAccountToken: false,
      // Only root can read every file, and give files their owners.
      securityContext: { runAsUser: 0, runAsGroup: 0, seccompProfile: { type: 'RuntimeDefault' } },
      containers: [
        {
          name: 'main',
          image: BUILT_IN_TAR_IMAGE,
          imagePullPolicy: 'Never',
          command: ['sh', '-c', WAIT_SCRIPT.replaceAll('$(', '$$$$(')],
          workingDir: '/volume',
          resources,
          volumeMounts: [{ name: 'data', mountPath: '/volume' }],
        },
      ],
      volumes: [{ name: 'data', persistentVolumeClaim: { claimName: claim } }, ...others],
    },
  };
}

async function createPod(target: TransferTarget, name: string): Promise<void> {
  const create = (resources: ResourceRequirements): Promise<unknown> =>
    target.client.api
      .pods(target.namespace)
      .create(asTemporary(podOf(target, name, resources), 'transfer'), { isQuiet: true });
  const none = { cpu: '0', memory: '0' };
  await create({})
    .catch((error: unknown) => {
      // A ResourceQuota may demand resources.
      if (!isForbidden(error)) throw error;
      return create({ requests: none, limits: none });
    })
    .catch((error: unknown) => {
      const { status, message } = asFailure(error);
      if (status?.code !== 403) throw error;
      throw refused(
        `Copying the files of volume ${target.claim} needs a pod that runs as root, as the Pod Security level baseline allows: ${message}`,
      );
    });
}

const containerState = ({ status }: Pod): ContainerState =>
  status?.containerStatuses?.[0]?.state ?? {};

const lacksImage = (pod: Pod): boolean =>
  containerState(pod).waiting?.reason?.startsWith('ErrImage') === true;

/** Whether the pod runs, or waiting for it is futile. */
function isStartDecided(pod: Pod, waitedMs: number): boolean {
  const { running, terminated } = containerState(pod);
  if (running !== undefined || terminated !== undefined) return true;
  if (lacksImage(pod) || pod.status?.phase === 'Failed') return true;
  const isUnschedulable = pod.status?.conditions?.some(({ reason }) => reason === 'Unschedulable');
  return isUnschedulable === true && waitedMs > UNSCHEDULABLE_TIMEOUT_MS;
}

async function untilRunning(
  { client, namespace, claim, interrupted }: TransferTarget,
  name: string,
): Promise<void> {
  const startMs = client.clock.monotonicMs();
  const pod = await waitFor(client, interrupted, () => client.api.pods(namespace).get(name), {
    until: (current) => isStartDecided(current, client.clock.monotonicMs() - startMs),
    timeoutMs: START_TIMEOUT_MS,
  });
  const { running, waiting, terminated } = containerState(pod);
  if (running !== undefined) return;
  const failure = `The pod that copies the files of volume ${claim} does not start`;
  if (lacksImage(pod))
    throw refused(
      `${failure}: ${waiting?.message}. Machine ${pod.spec?.nodeName} needs containerd, \`tar\` and this release of Skein: see \`skein upgrade\`.`,
    );
  throw refused(`${failure}: ${terminated?.message ?? waiting?.message ?? podProblem(pod)}`);
}

const runIn =
  (target: TransferTarget, name: string): TransferPod['run'] =>
  async (script, args, { input, out, interrupted = target.interrupted } = {}) => {
    const { client } = target;
    interrupted.throwIfAborted();
    let error = '';
    const err = new Writable({
      write: (chunk: Buffer, _encoding, done): void => {
        error = (error + chunk.toString('utf8')).slice(0, STDERR_LIMIT);
        done();
      },
    });
    const wants = { container: undefined, stdin: input !== undefined, tty: false };
    const argv = ['sh', '-ec', script, 'sh', ...args];
    const path = pathTo(
      client.api.pods(target.namespace).path(name, { subresource: 'exec' }),
      argv,
      wants,
    );
    const code = await runExec(client, path, { input, out: out ?? err, err, interrupted });
    return { code, error: error.trim().split('\n')[0] ?? '' };
  };

/** The pod exists while `act` runs. Refuses while other pods use the claim. */
export async function withTransferPod<T>(
  target: TransferTarget,
  act: (pod: TransferPod) => Promise<T>,
): Promise<T> {
  const { client, namespace } = target;
  const pods = client.api.pods(namespace);
  await untilUnused(target);
  // The pod of a killed client would keep the claim from being deleted.
  for (const pod of await podsOf(target))
    if (isTransfer(pod) && hasPodEnded(pod)) await pods.deleteIfPresent(pod.metadata.name);
  const name = `skein-transfer-${randomHex(client.random, 4)}`;
  const checkAlone = async (): Promise<void> =>
    refuseUsers(
      target,
      (await usersOf(target)).filter((pod) => pod.metadata.name !== name),
    );
  await createPod(target, name);
  try {
    return await whileRenewed(
      client.clock,
      (patch) => pods.patch(name, patch),
      async () => {
        await untilRunning(target, name);
        await checkAlone();
        return act({ name, run: runIn(target, name), checkAlone });
      },
    );
  } finally {
    // If this fails, the pod ends by itself.
    await cleanUp(client, () => pods.delete(name), UNDO_TIMEOUT_MS).catch(() => undefined);
  }
}
