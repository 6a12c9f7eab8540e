// The settings of the zone for images as an API resource. There is one for the zone, named `zone`.

import { speaks } from '../../../consensus/index.ts';
import type { Store } from '../../../consensus/index.ts';
import type { ExtraRequest, ExtraResource } from '../../api/extra-resources.ts';
import {
  changedSettings,
  IMAGE_SETTINGS,
  imageSettings,
  imageSettingsChange,
  imageSettingsKey,
} from '../../objects/images/image-settings.ts';
import { inNameOf } from '../../objects/store/object-store.ts';
import { apiVersion, refuse, reply } from '../resources/extra-replies.ts';

const NAME = 'zone';
const kind = 'ImageSettings';

export function imageSettingsResource({
  store,
}: {
  readonly store: Pick<Store, 'view' | 'transact'>;
}): ExtraResource {
  const { view } = store;
  const object = (): object => ({
    kind,
    apiVersion,
    metadata: { name: NAME },
    spec: imageSettings(view),
  });

  const set = async ({ body, behalf, may }: ExtraRequest) => {
    if (!speaks(view, 'images')) {
      const sentence =
        'some peers may still run an earlier release, which does not support these settings: finish the upgrade first, see skein upgrade';
      return refuse('invalid', sentence);
    }
    const change = imageSettingsChange.safeParse(body['spec']);
    if (!change.success) {
      const [issue] = change.error.issues;
      return refuse('invalid', `spec.${issue!.path.join('.')}: ${issue!.message}`);
    }
    const { credentials = '' } = change.data;
    const [namespace = '', name = ''] = credentials.split('/');
    const reading = { group: '', resource: 'secrets', subresource: '', verb: 'get' };
    // All pods pull with this Secret, so only a user who may read it can choose it.
    if (credentials !== '' && !may({ ...reading, namespace, name })) {
      return refuse(
        'forbidden',
        `you may not read the Secret ${credentials}, so you may not share its credentials either`,
      );
    }
    const next = changedSettings(imageSettings(view), change.data);
    if (typeof next === 'string') return refuse('invalid', next);
    const to = view.get(imageSettingsKey)?.modRevision ?? 0;
    const written = await store.transact(
      {
        compare: [{ target: 'mod', key: imageSettingsKey, is: '=', to }],
        success: [{ type: 'put', key: imageSettingsKey, value: JSON.stringify(next) }],
      },
      inNameOf(behalf),
    );
    if (!written.ok) return written;
    if (written.value.succeeded) return reply(object());
    return refuse('overloaded', 'the image settings were changed concurrently: try again');
  };

  return {
    plural: IMAGE_SETTINGS,
    singular: 'imagesetting',
    kind,
    verbs: ['get', 'list', 'create'],
    handler: (request) => {
      const { verb, name } = request;
      if (name !== '' && name !== NAME) {
        return refuse('not-found', `the only object of this kind is named ${NAME}`);
      }
      if (verb === 'create') return set(request);
      if (verb === 'get') return reply(object());
      return reply({ kind: `${kind}List`, apiVersion, metadata: {}, items: [object()] });
    },
  };
}
