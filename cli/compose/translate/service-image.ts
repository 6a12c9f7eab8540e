// What a deployment knows about a service's image once it is built or resolved.

import type { ImageConfig } from '../../../actors/index.ts';
import type { ComposeHealthcheck, ComposeService } from '../project.ts';
import { compact } from './names.ts';

export interface ServiceImage {
  /** The name that the pods run. For an image from a registry, it has the digest. */
  readonly name: string;
  /** The digest of a loaded image. Its name cannot have it, because loading the name again discards that digest. */
  readonly loadedDigest?: string;
  /** The cluster could not read the image, so its VOLUMEs and its users are unknown. */
  readonly isUnexamined?: true;
  /** From the Dockerfile's HEALTHCHECK. */
  readonly healthcheck?: ComposeHealthcheck;
  /** The paths of the Dockerfile's VOLUME. */
  readonly volumes?: readonly string[];
  /** Whether the Dockerfile has EXPOSE. */
  readonly exposesPorts?: true;
  /** The TCP ports of EXPOSE, lowest first. The records of 0.4.0 lack them. */
  readonly ports?: readonly number[];
  /** Set if the image runs on only some of the cluster's machines. */
  readonly architectures?: readonly string[];
  /** The IDs of the users and groups that the project names, by `accountKey`. */
  readonly ids?: Readonly<Record<string, number>>;
  /** The ID of the Dockerfile's USER. It is looked up only for a service that mounts a private file. */
  readonly uid?: number;
  /** The Secret with the user's login for the image's registry. */
  readonly pullSecret?: string;
}

type Declared = Pick<ServiceImage, 'healthcheck' | 'volumes' | 'exposesPorts' | 'ports'>;

export function declaredBy({ Healthcheck: check, Volumes, ExposedPorts }: ImageConfig): Declared {
  const duration = (ns: number | undefined): string | undefined =>
    ns ? `${Math.ceil(ns / 1e6)}ms` : undefined;
  return compact<Declared>({
    healthcheck: compact<ComposeHealthcheck>({
      test: check?.Test ?? undefined,
      interval: duration(check?.Interval),
      timeout: duration(check?.Timeout),
      start_period: duration(check?.StartPeriod),
      start_interval: duration(check?.StartInterval),
      retries: check?.Retries,
    }),
    volumes: Object.keys(Volumes ?? {}).sort(),
    exposesPorts: Object.keys(ExposedPorts ?? {}).length > 0 || undefined,
    ports: Object.keys(ExposedPorts ?? {})
      .filter((port) => !port.endsWith('/udp'))
      .map((port) => Number.parseInt(port, 10))
      .sort((a, b) => a - b),
  });
}

/** The file in the image's /etc that has the names. */
export type AccountFile = 'passwd' | 'group';

export const accountKey = (file: AccountFile, name: string): string => `${file}:${name}`;

/** The ID of a user or a group, unless only the image knows it. */
export const numericId = (text: string): number | undefined =>
  text === 'root' ? 0 : /^\d+$/.test(text) ? Number(text) : undefined;

/** The users and groups of a service that must be looked up in its image, as `accountKey`s. */
export function namedAccounts({ user = '', group_add = [] }: ComposeService): readonly string[] {
  const [name = '', group = ''] = user.split(':');
  const keyOf = (file: AccountFile, text: string): readonly string[] =>
    text === '' || numericId(text) !== undefined ? [] : [accountKey(file, text)];
  return [...keyOf('passwd', name), ...[group, ...group_add].flatMap((one) => keyOf('group', one))];
}
