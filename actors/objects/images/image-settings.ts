// A zone's image settings: registry mirrors, and what happens while a registry is unreachable. Pure.

import { z } from 'zod';
import { defineRecord, type RecordValue, type StoreView } from '../../../consensus/index.ts';
import type { RecordRule } from '../store/proposed-writes.ts';

export const imageSettingsKey = '/skein/images/settings';
/** The API resource through which users change the settings. */
export const IMAGE_SETTINGS = 'imagesettings';

const REGISTRIES_LIMIT = 64;
const MIRRORS_LIMIT = 8;

const imageSettingsSchema = z.object({
  /** The URLs of the mirrors to try before a registry, by registry name. */
  mirrors: z.record(z.string(), z.array(z.string())),
  /** The default pull secret, as NAMESPACE/NAME, for pods without credentials of their own. */
  credentials: z.string().optional(),
  /** The Secret with credentials for mirrors and with `ca.crt`, as NAMESPACE/NAME. */
  mirrorSecret: z.string().optional(),
  /**
   * The image to use when a pod requires a fresh pull and its registry is unreachable: the last known image, or none.
   */
  whenAway: z.enum(['known', 'none']),
});
export type ImageSettings = RecordValue<typeof imageSettingsSchema>;

export const imageSettingsRecord = defineRecord<Partial<ImageSettings>>(
  imageSettingsKey,
  imageSettingsSchema.partial() as z.ZodType<Partial<ImageSettings>>,
);

const FIRST: ImageSettings = { mirrors: {}, whenAway: 'known' };

export const imageSettings = (records: Pick<StoreView, 'get'>): ImageSettings => ({
  ...FIRST,
  ...imageSettingsRecord.read(records),
});

const mirror = z
  .url({ protocol: /^https?$/, error: 'write a URL such as https://mirror.example' })
  .refine(
    (url) => !/[?#@]/.test(url),
    'a mirror URL must not have credentials, a query or a fragment',
  )
  .max(512);

const secretName = z
  .string()
  .regex(/^([a-z0-9-]+\/[a-z0-9.-]+)?$/, 'name a Secret as NAMESPACE/NAME');

const REGISTRY = /^([a-zA-Z0-9.-]+|\[[0-9a-fA-F:]+\])(:\d+)?$/;

/** What users send: only the fields to change. A registry without mirrors is removed. */
export const imageSettingsChange = z.strictObject({
  mirrors: z
    .record(z.string(), z.array(mirror).max(MIRRORS_LIMIT))
    .refine(
      (all) => Object.keys(all).every((name) => REGISTRY.test(name)),
      'name a registry, such as docker.io',
    )
    .optional(),
  /** An empty string removes a Secret from the settings. */
  credentials: secretName.optional(),
  mirrorSecret: secretName.optional(),
  whenAway: z.enum(['known', 'none']).optional(),
});

/** Never throws; a returned string is the reason for a refusal. */
export function changedSettings(
  old: ImageSettings,
  change: z.infer<typeof imageSettingsChange>,
): ImageSettings | string {
  const all = Object.entries({ ...old.mirrors, ...change.mirrors });
  const mirrors = Object.fromEntries(all.filter(([, urls]) => urls.length > 0));
  if (Object.keys(mirrors).length > REGISTRIES_LIMIT) {
    return `mirrors for more than ${REGISTRIES_LIMIT} registries: remove some first`;
  }
  const credentials = change.credentials ?? old.credentials;
  const mirrorSecret = change.mirrorSecret ?? old.mirrorSecret;
  return {
    mirrors,
    ...(mirrorSecret !== undefined && mirrorSecret !== '' && { mirrorSecret }),
    ...(credentials !== undefined && credentials !== '' && { credentials }),
    whenAway: change.whenAway ?? old.whenAway,
  };
}

/** Only authorised users may change the settings. */
export const imageSettingsRule: RecordRule = {
  prefix: imageSettingsKey,
  refuse: (_record, { behalf }) =>
    behalf?.type === 'user' &&
    behalf.action.resource === IMAGE_SETTINGS &&
    behalf.action.verb === 'create'
      ? undefined
      : 'image settings can be changed only through their resource',
};
