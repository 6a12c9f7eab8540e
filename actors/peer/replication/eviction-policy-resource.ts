// The zone's eviction policy as an API resource. There is one, named `zone`.

import { speaks } from '../../../consensus/index.ts';
import type { Store } from '../../../consensus/index.ts';
import type { ExtraRequest, ExtraResource } from '../../api/extra-resources.ts';
import {
  changedPolicy,
  EVICTION_POLICIES,
  evictionPolicy,
  evictionPolicyChange,
  evictionPolicyKey,
} from '../../objects/replication/eviction-policy.ts';
import { inNameOf } from '../../objects/store/object-store.ts';
import { apiVersion, refuse, reply } from '../resources/extra-replies.ts';

const NAME = 'zone';
const kind = 'EvictionPolicy';

export function evictionPolicies(store: Pick<Store, 'view' | 'transact'>): ExtraResource {
  const { view } = store;
  const object = (): object => ({
    kind,
    apiVersion,
    metadata: { name: NAME },
    spec: evictionPolicy(view),
    status: { awaitsUpgrade: !speaks(view, 'eviction-policy') },
  });

  const set = async ({ body, behalf }: ExtraRequest) => {
    if (!speaks(view, 'eviction-policy')) {
      const sentence =
        'peers of an earlier release would ignore an eviction policy: run `skein upgrade finish` first';
      return refuse('invalid', sentence);
    }
    const change = evictionPolicyChange.safeParse(body['spec'], { reportInput: true });
    if (!change.success) {
      const { code, path, message, input } = change.error.issues[0]!;
      const given = code === 'unrecognized_keys' ? '' : `, not ${JSON.stringify(input)}`;
      return refuse('invalid', `${['spec', ...path].join('.')}: ${message}${given}`);
    }
    const value = JSON.stringify(changedPolicy(evictionPolicy(view), change.data));
    const to = view.get(evictionPolicyKey)?.modRevision ?? 0;
    const written = await store.transact(
      {
        compare: [{ target: 'mod', key: evictionPolicyKey, is: '=', to }],
        success: [{ type: 'put', key: evictionPolicyKey, value }],
      },
      inNameOf(behalf),
    );
    if (!written.ok) return written;
    if (written.value.succeeded) return reply(object());
    return refuse('overloaded', 'the eviction policy was changed concurrently: try again');
  };

  return {
    plural: EVICTION_POLICIES,
    singular: 'evictionpolicy',
    kind,
    verbs: ['get', 'list', 'create'],
    handler: (request) => {
      const { verb, name } = request;
      if (name !== '' && name !== NAME) {
        return refuse('not-found', `the only eviction policy is named ${NAME}, not ${name}`);
      }
      if (verb === 'create') return set(request);
      if (verb === 'get') return reply(object());
      return reply({ kind: `${kind}List`, apiVersion, metadata: {}, items: [object()] });
    },
  };
}
