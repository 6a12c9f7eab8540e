// The zone's ingress settings as an API resource: a single object named `zone`.

import { z } from 'zod';
import type { Store } from '../../../consensus/index.ts';
import { failed, ok, SkeinError } from '../../../runtime/index.ts';
import type { ExtraResource } from '../../api/extra-resources.ts';
import { CONFIG_SUPPORT } from '../../objects/ingress/nginx/config-support.ts';
import { findSupport } from '../../objects/ingress/nginx/support.ts';
import {
  configProblems,
  INGRESS_SETTINGS,
  ingressConfigRecord,
  readIngressConfig,
  type IngressConfig,
} from '../../objects/ingress/nginx/zone-config.ts';
import { zoneSettings, type SettingsObject } from '../zone-settings.ts';

const CONFIG_LIMIT_BYTES = 65_536;

const settingsChange = z.strictObject({
  config: z
    .record(z.string(), z.string().nullable())
    .describe("keys of ingress-nginx's ConfigMap with their values; `null` removes a key"),
});

/** Why each stored key without an effect has none. */
const withoutEffect = (config: IngressConfig): IngressConfig =>
  Object.fromEntries(
    Object.keys(config).flatMap((key) => {
      const row = findSupport(CONFIG_SUPPORT, key);
      return row?.support === 'no effect' ? [[key, row.note]] : [];
    }),
  );

const showSettings = (config: IngressConfig) => ({
  spec: { config },
  status: { withoutEffect: withoutEffect(config) },
});

export type IngressSetting = SettingsObject<ReturnType<typeof showSettings>>;

export const ingressSettings = (store: Pick<Store, 'view' | 'transact'>): ExtraResource =>
  zoneSettings(store, {
    plural: INGRESS_SETTINGS,
    singular: 'ingresssetting',
    kind: 'IngressSetting',
    description:
      'The settings of the ingress proxies, such as trusted load balancers; one object, named ' +
      '`zone`. [ingress-nginx compatibility](ingress-nginx.md#settings) lists the keys.',
    record: ingressConfigRecord,
    spec: settingsChange,
    show: () => showSettings(readIngressConfig(store.view)),
    change: (change) => {
      const entries = Object.entries({ ...readIngressConfig(store.view), ...change.config });
      const config = Object.fromEntries(
        entries.filter(([, value]) => value !== null),
      ) as IngressConfig;
      const problems =
        JSON.stringify(config).length > CONFIG_LIMIT_BYTES
          ? [`the settings may have at most ${CONFIG_LIMIT_BYTES >> 10} KiB`]
          : configProblems(config);
      return problems.length === 0
        ? ok(config)
        : failed(new SkeinError('invalid', problems.join('; ')));
    },
  });
