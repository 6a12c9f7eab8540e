// The `x-skein` sections of a Compose file: host names, storage, zones and protection.

import { isIP } from 'node:net';
import { posix } from 'node:path';
import { z } from 'zod';
import { HOLD_SECONDS_LIMIT } from '../../../actors/index.ts';
import { parseWaitMs } from '../../shell/durations.ts';
import type { KeyPath } from '../project.ts';

const HOST = /^(?=.{1,253}$)(\*\.)?([a-z\d]([-a-z\d]*[a-z\d])?\.)*[a-z]([-a-z\d]*[a-z\d])?$/;

export const isHostName = (text: string): boolean => HOST.test(text);

export function isAddressRange(text: string): boolean {
  const [, address = '', bits = '0'] = /^([^/]+)(?:\/(\d+))?$/.exec(text) ?? [];
  return isIP(address) !== 0 && Number(bits) <= (isIP(address) === 4 ? 32 : 128);
}

/** Interpolation yields strings only. */
const flag = z.union([z.boolean(), z.stringbool()], 'must be true or false');
const name = z.string('must be a name').min(1, 'must be a name');
const listOf = (item: z.ZodType<string>): z.ZodType<string[]> =>
  z.preprocess((value) => (Array.isArray(value) ? (value as unknown[]) : [value]), z.array(item));

const HOST_RULE = 'must be a host name such as shop.example.org, without a scheme or a port';
const PORT_RULE = 'must be a port from 1 to 65535';
const SIZE_RULE = 'must be a size such as 10Gi';

const RANGE_RULE = 'must be an address or a range such as 192.0.2.0/24';
const TIMEOUT_RULE = 'must be a time from 1s to 24h, such as 5m';
const HOLD_RULE = `must be a time from 0 to ${HOLD_SECONDS_LIMIT}s, such as 60s`;
const BODY_RULE = 'must be a size such as 100m';

const hostName = z.string(HOST_RULE).toLowerCase().regex(HOST, HOST_RULE);

/** In seconds. */
const timeout = z.coerce
  .string()
  .refine((text) => secondsIn(text) >= 1 && secondsIn(text) <= 86_400, TIMEOUT_RULE)
  .transform((text) => secondsIn(text));
const secondsIn = (text: string): number =>
  /^\d+$/.test(text) ? Number(text) : Math.ceil((parseWaitMs(text) ?? 0) / 1_000);

/** In seconds. */
const hold = z.coerce
  .string()
  .refine(
    (text) => /^0s?$/.test(text) || (secondsIn(text) >= 1 && secondsIn(text) <= HOLD_SECONDS_LIMIT),
    HOLD_RULE,
  )
  .transform((text) => secondsIn(text));

/** In bytes. As in Compose, each unit is 1,024 times the one before. */
const bodySize = z.coerce
  .string()
  .regex(/^[1-9]\d{0,11}([kmg]i?)?b?$/i, BODY_RULE)
  .transform(
    (text) =>
      Number.parseInt(text, 10) *
      1_024 ** (1 + 'kmg'.indexOf(/[kmg]/.exec(text.toLowerCase())?.[0] ?? '-')),
  );

const CLAIM = {
  size: z
    .string(SIZE_RULE)
    .regex(/^[1-9]\d*[MGT]i?$/, SIZE_RULE)
    .optional(),
  storage_class: name.optional(),
} as const;

/** One spelling for each path in a container: `/data/` and `data` are `/data`. */
export const containerPath = (path: string): string => posix.resolve('/', path);

const MOUNT_TYPES = ['data', 'config', 'temporary', 'host'] as const;
export type MountType = (typeof MOUNT_TYPES)[number];
const MOUNT_RULE = `must be one of ${MOUNT_TYPES.join(', ')}, or the size and storage_class of a volume`;

const mounts = z
  .record(
    z.string().startsWith('/'),
    z.union([z.enum(MOUNT_TYPES), z.strictObject(CLAIM)], MOUNT_RULE),
    'must map absolute paths in the container to their types, as in { /cache: temporary }',
  )
  .transform((given) =>
    Object.fromEntries(Object.entries(given).map(([path, one]) => [containerPath(path), one])),
  );

const SECTIONS = {
  project: z.strictObject({
    zones: listOf(name).optional(),
    survive: z.enum(['machine', 'zone'], 'must be machine or zone').optional(),
    storage_class: name.optional(),
    context: name.optional(),
    namespace: name.optional(),
    isolate: flag.optional(),
    replace_proxy: flag.optional(),
  }),
  service: z.strictObject({
    host: listOf(hostName).optional(),
    path: z
      .string()
      .regex(/^\/\S*$/, 'must be a path such as /api')
      .optional(),
    port: z.coerce
      .number(PORT_RULE)
      .int(PORT_RULE)
      .min(1, PORT_RULE)
      .max(65_535, PORT_RULE)
      .optional(),
    tls: z.union([flag, z.literal('passthrough')], 'must be true, false or passthrough').optional(),
    password: listOf(z.string('must be USER:PASSWORD'))
      .refine(({ length }) => length > 0, 'must name a user')
      .optional(),
    allow: listOf(z.string(RANGE_RULE).refine(isAddressRange, RANGE_RULE))
      .refine(({ length }) => length > 0, 'must name an address')
      .optional(),
    redirect: z
      .record(
        hostName,
        z.string('must be a host name or a URL'),
        'must map host names to their targets, as in { www.example.org: example.org }',
      )
      .optional(),
    timeout: timeout.optional(),
    max_body: bodySize.optional(),
    access_log: flag.optional(),
    hold: hold.optional(),
    client_address: flag.optional(),
    public: flag.optional(),
    job: flag.optional(),
    pull_secret: name.optional(),
    machine: name.optional(),
    mounts: mounts.optional(),
    before_backup: z
      .union(
        [z.string().min(1), z.array(z.string()).min(1)],
        'must be a shell command, or a list of arguments',
      )
      .optional(),
  }),
  volume: z.strictObject(CLAIM),
} as const;

type Section = keyof typeof SECTIONS;
type Extension<S extends Section> = z.infer<(typeof SECTIONS)[S]>;
export type ServiceExtension = Extension<'service'>;

export type ClaimSettings = Extension<'volume'>;

export const EXTENSION = 'x-skein';

/** What the file says about the mount at this path of the container. */
export function mountSettingOf(
  extension: ServiceExtension,
  path: string,
): (ClaimSettings & { readonly type: MountType }) | undefined {
  const given = extension.mounts?.[containerPath(path)];
  return typeof given === 'string' ? { type: given } : given && { type: 'data', ...given };
}

/** The setting as a message recommends it. */
export const mountSetting = (path: string, type: MountType): string =>
  `\`${EXTENSION}: { mounts: { ${path}: ${type} } }\``;

/** Reads the `x-skein` section of `owner`. An invalid section is reported, and counts as empty. */
export function extensionOf<S extends Section>(
  section: S,
  owner: Readonly<Record<string, unknown>>,
  error: (path: KeyPath, message: string) => void,
): Extension<S> {
  const schema = SECTIONS[section];
  const parsed = schema.safeParse(owner[EXTENSION] ?? {}, { reportInput: true });
  if (parsed.success) return parsed.data as Extension<S>;
  const known = `a ${section} takes ${Object.keys(schema.shape).join(', ')}`;
  for (const issue of parsed.error.issues) {
    const path = [EXTENSION, ...(issue.path as KeyPath)];
    if (issue.code === 'unrecognized_keys') {
      for (const key of issue.keys) error([...path, key], `is unknown: ${known}`);
    } else if (issue.path.length === 0) error(path, `must be a mapping: ${known}`);
    else if (issue.path[0] === 'password') error(path, issue.message);
    else error(path, `is ${JSON.stringify(issue.input)}, but ${issue.message}`);
  }
  return {} as Extension<S>;
}
