// Resolves the registry images of a project before it is planned, so that all replicas run one digest.
//
//   recorded, and no pull is due --> the recorded digest
//   not recorded, but running    --> the digest that runs, so that nothing is upgraded unasked
//   otherwise                    --> a machine pulls the image

import type { Pod, PodSpec } from 'kubernetes-types/core/v1.d.ts';
import { matchesImage } from '../../../actors/index.ts';
import { mapConcurrently } from '../../../runtime/index.ts';
import { visible } from '../../output/table.ts';
import { agrees } from '../../shell/confirmation.ts';
import { refused } from '../../shell/failure.ts';
import type { Terminal } from '../../shell/terminal.ts';
import type { ComposeProject, ComposeService } from '../project.ts';
import type { Application, AppService } from '../translate/context.ts';
import type { ServiceImage } from '../translate/service-image.ts';
import {
  imageIdOf,
  inspectPod,
  pullAndInspect,
  type Inspection,
  type PullRequest,
} from './image-inspection.ts';
import { isServing } from './image-pulls.ts';
import { isPullDue, readKnownImages, rememberImages, type KnownImage } from './known-images.ts';
import type { ProjectObjects } from './project-objects.ts';
import {
  findLogin,
  loginLifetime,
  loginSecretName,
  storedLogins,
  storeLogin,
} from './registry-login.ts';
import { warningLine } from '../../shell/warnings.ts';

const PULLS_LIMIT = 6;
/** A pod's status has only the text of the registry's response. */
const RATE_LIMITED = /\bstatus 429\b|too ?many ?requests/i;
const RATE_LIMIT_ADVICE =
  'The registry limits the rate of pulls. Deploy again later, or raise the limit: run `docker login` and add --with-registry-auth, or name a mirror with `skein images set --mirror`.';

export interface Resolution {
  readonly objects: ProjectObjects;
  readonly project: ComposeProject;
  /** The translation without resolved images. */
  readonly draft: Application;
  readonly terminal: Terminal;
  /** Those of the cluster's machines. */
  readonly architectures: readonly string[];
  /** Overrides `pull_policy`. */
  readonly policy: string | undefined;
  /** Whether the user has agreed in advance to pass their registry logins on. */
  readonly passesLogins: boolean;
  /** Runs one pull, whose signal aborts at the user's timeout. */
  readonly inTime: <T>(pull: (signal: AbortSignal) => Promise<T>) => Promise<T>;
}

/** An image, and the first service that has it. */
interface Wanted {
  readonly source: string;
  readonly service: AppService;
  /** Of all services that have the image. */
  readonly definitions: readonly ComposeService[];
  readonly known: KnownImage | undefined;
  readonly isDue: boolean;
  readonly pods: readonly Pod[];
}

/** Each machine decides by its own architecture whether an image exists, so a mixed cluster is asked for each. */
async function pull(resolution: Resolution, wanted: Wanted): Promise<Inspection> {
  const { objects, architectures, inTime } = resolution;
  const { source, service, definitions, isDue, pods } = wanted;
  const hasLogin = (await storedLogins(objects)).some(({ server }) => matchesImage(server, source));
  const login = hasLogin &&
    definitions.every((one) => !hasOwnSecret(one)) && {
      imagePullSecrets: [{ name: loginSecretName(objects) }],
    };
  // The machine of the service will need the image anyway.
  const nodeName = pods.find(
    (pod) => isServing(pod) && pod.spec!.containers[0]!.name === service.name,
  )?.spec!.nodeName;
  const attempt = (policy: PullRequest['policy'], pod: Partial<PodSpec>): Promise<Inspection> =>
    inTime((signal) =>
      pullAndInspect(objects, { service, source, policy, pod: { ...login, ...pod } }, signal),
    );
  const near = nodeName === undefined ? {} : { nodeName };
  if (
    definitions.every(({ pull_policy }) => pull_policy === 'never') &&
    wanted.known?.loadedDigest === undefined
  )
    return attempt('Never', near);
  const first = await attempt('Always', near);
  if (first.type !== 'missing') return first;
  const others = [
    ...(architectures.length > 1 ? architectures : []).map(
      (one) => () => attempt('Always', { nodeSelector: { 'kubernetes.io/arch': one } }),
    ),
    // A machine may have an image that no registry has.
    ...(isDue ? [] : [() => attempt('IfNotPresent', near)]),
  ];
  for (const other of others) {
    const found = await other();
    if (found.type === 'resolved') return found;
  }
  return first;
}

const hasOwnSecret = (service: ComposeService): boolean =>
  (service['x-skein'] as { readonly pull_secret?: unknown } | undefined)?.pull_secret !== undefined;

/**
 * The pod that runs the image already. A ready one is on a machine that responds. Of replicas that have drifted apart,
 * the newest has probably the newest image.
 */
function runningPod({ source, pods }: Wanted): Pod | undefined {
  const createdMs = ({ metadata }: Pod): number => Date.parse(metadata!.creationTimestamp!);
  return pods
    .filter((pod) => pod.metadata!.deletionTimestamp === undefined && imageIdOf(pod) !== '')
    .filter(({ spec }) => spec!.containers[0]!.image!.split('@')[0] === source)
    .toSorted(
      (a, b) => Number(isServing(b)) - Number(isServing(a)) || createdMs(b) - createdMs(a),
    )[0];
}

/** Stores the user's login for the image's registry, if they have one and agree. Returns a remedy otherwise. */
async function offerLogin(
  { objects, terminal, passesLogins }: Resolution,
  source: string,
): Promise<'stored' | { readonly remedy: string }> {
  const login = await findLogin(terminal, source);
  if (login === undefined)
    return { remedy: 'If the image is private, run `docker login`, or set x-skein.pull_secret' };
  if (
    (await storedLogins(objects)).some(
      ({ server, auth }) => server === login.server && auth === login.auth,
    )
  )
    return 'stored';
  const server = visible(login.server);
  const question = `${source} cannot be pulled without a login. Store yours for ${server} in namespace ${objects.namespace}, where its editors can read it? Type yes to do so: `;
  if (!passesLogins && !(terminal.isInteractive && (await agrees(terminal, question))))
    return {
      remedy: `If the image is private, add --with-registry-auth to store your login for ${server} in the cluster`,
    };
  await storeLogin(objects, login);
  const lifetime = loginLifetime(login);
  if (lifetime !== undefined)
    terminal.err(
      warningLine(
        'login-expires',
        `the login for ${server} expires ${lifetime}. After that, only machines that have an image can supply it. Give the machines a credential provider, or use a lasting token: see "Private images" in docs/guides/images.md.`,
      ),
    );
  return 'stored';
}

/** An image is restricted to its architectures only if that excludes some machines, and not all. */
function forCluster(
  { architectures: own = [], ...image }: ServiceImage,
  cluster: readonly string[],
): ServiceImage {
  const architectures = cluster.filter((one) => own.includes(one));
  return architectures.length === 0 || architectures.length === cluster.length
    ? image
    : { ...image, architectures };
}

async function wantedImages(
  { objects, project, draft, policy }: Resolution,
  keys: readonly string[],
): Promise<readonly Wanted[]> {
  const [record, pods] = await Promise.all([readKnownImages(objects), objects.list<Pod>('Pod')]);
  const { services } = project.model;
  return [...new Set(keys.map((key) => services[key]!.image!))].map((source) => {
    const users = draft.services.filter(
      ({ key }) => keys.includes(key) && services[key]!.image === source,
    );
    const definitions = users.map(({ key }) => ({
      ...services[key]!,
      ...(policy !== undefined && { pull_policy: policy }),
    }));
    const known = record.get(source);
    const isDue = definitions.some((one) =>
      isPullDue(one, known ?? { name: source, resolvedAtMs: 0 }, objects.client.clock.wallMs()),
    );
    return { source, service: users[0]!, definitions, known, isDue, pods };
  });
}

async function resolve(resolution: Resolution, wanted: Wanted): Promise<Inspection | undefined> {
  const { source, known, isDue } = wanted;
  // Loading a name again is meant to update it, as `docker load` does.
  if (known !== undefined && !isDue && known.loadedDigest === undefined) return undefined;
  const running = known === undefined && !isDue ? runningPod(wanted) : undefined;
  if (running !== undefined) {
    const found = await inspectPod(resolution.objects, running, source);
    if (found.type === 'resolved') return found;
    // Just after `down`, the pod may have gone meanwhile.
    if ((await resolution.objects.get('Pod', running.metadata!.name!)) !== undefined) return found;
  }
  if (known?.loadedDigest === undefined) resolution.terminal.err(`pulling ${visible(source)}\n`);
  return pull(resolution, wanted);
}

/** Resolves and records the images of these services. Throws if one cannot be pulled, unless its service has a `build`. */
export async function resolveImages(
  resolution: Resolution,
  keys: readonly string[],
): Promise<ReadonlyMap<string, ServiceImage>> {
  const { objects, project, terminal, architectures, passesLogins } = resolution;
  const all = await wantedImages(resolution, keys);
  for (const { source } of passesLogins ? all : []) await offerLogin(resolution, source);
  const inspections = await mapConcurrently(all, PULLS_LIMIT, (one) => resolve(resolution, one));
  const resolved = new Map<string, KnownImage>();
  const unknown = new Map<string, ServiceImage>();
  const failures: string[] = [];
  for (const [index, wanted] of all.entries()) {
    const { source, service, known, definitions } = wanted;
    let found = inspections[index];
    if (found?.type === 'missing' && definitions.every(({ build }) => build !== undefined))
      continue;
    if (found?.type === 'missing') {
      const offer = await offerLogin(resolution, source);
      if (offer === 'stored' && !passesLogins) found = await pull(resolution, wanted);
      const remedy = offer === 'stored' ? ', or log in again' : `. ${offer.remedy}`;
      if (found.type === 'missing') {
        const advice = RATE_LIMITED.test(found.why)
          ? RATE_LIMIT_ADVICE
          : `Correct its \`image\`${remedy}.`;
        failures.push(
          `${service.key} failed: its image ${source} cannot be pulled: ${found.why}\n${advice}`,
        );
      }
    }
    if (found?.type === 'resolved') {
      const isSame =
        known?.name === found.image.name && known.loadedDigest === found.image.loadedDigest;
      resolved.set(source, {
        ...(isSame && known),
        ...forCluster(found.image, architectures),
        resolvedAtMs: objects.client.clock.wallMs(),
      });
    } else if (found?.type === 'unknown' && known !== undefined && wanted.isDue) {
      failures.push(`${service.key} failed: its image ${source} cannot be pulled: ${found.why}`);
    } else if (known !== undefined) resolved.set(source, known);
    else if (found?.type === 'unknown') {
      unknown.set(source, { name: source, isUnexamined: true });
      terminal.err(
        warningLine(
          'image-unexamined',
          `${source} could not be examined, so its replicas may run different digests: ${visible(found.why)}`,
        ),
      );
    }
  }
  if (failures.length > 0) throw refused(`${failures.join('\n')}\nNothing was changed.`);
  await rememberImages(objects, resolved);
  return new Map(
    keys.flatMap((key) => {
      const source = project.model.services[key]!.image!;
      const image = resolved.get(source) ?? unknown.get(source);
      return image === undefined ? [] : [[key, image] as const];
    }),
  );
}
