// The settings of the zone for images as an API resource. There is one for the zone, named `zone`.

import { failed, ok, SkeinError } from '../../../runtime/index.ts';
import { zoneSettings, type SettingsObject } from '../zone-settings.ts';
import type { Store } from '../../../consensus/index.ts';
import type { ExtraResource } from '../../api/extra-resources.ts';
import {
  changedSettings,
  IMAGE_SETTINGS,
  imageSettings,
  imageSettingsChange,
  imageSettingsRecord,
} from '../../objects/images/image-settings.ts';

export const imageSettingsResource = ({
  store,
}: {
  readonly store: Pick<Store, 'view' | 'transact'>;
}): ExtraResource =>
  zoneSettings(store, {
    plural: IMAGE_SETTINGS,
    singular: 'imagesetting',
    kind: 'ImageSettings',
    description:
      'How the zone pulls images; one object, named `zone`. `mirrors` maps a registry to mirror ' +
      'URLs, and an empty list removes them. `credentials` is the default pull Secret, as ' +
      'NAMESPACE/NAME, and `mirrorSecret` the Secret with credentials and `ca.crt` for mirrors. ' +
      '`whenAway` says whether pods get the last known image during a registry ' +
      'outage.',
    record: imageSettingsRecord,
    spec: imageSettingsChange,
    show: () => ({ spec: imageSettings(store.view) }),
    change: (change, { may }) => {
      const { credentials = '', mirrorSecret = '' } = change;
      const reading = { group: '', resource: 'secrets', subresource: '', verb: 'get' };
      for (const secret of [credentials, mirrorSecret]) {
        const [namespace = '', name = ''] = secret.split('/');
        // All pods pull with this Secret, so only a user who may read it can choose it.
        if (secret === '' || may({ ...reading, namespace, name })) continue;
        const why = `you may not read the Secret ${secret}, so you may not share its credentials either`;
        return failed(new SkeinError('forbidden', why));
      }
      const next = changedSettings(imageSettings(store.view), change);
      return typeof next === 'string' ? failed(new SkeinError('invalid', next)) : ok(next);
    },
  });

export type ImageSettingsObject = SettingsObject<{ spec: ReturnType<typeof imageSettings> }>;
