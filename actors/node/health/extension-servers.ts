// Lists the extension servers that peers call (webhooks and aggregated API servers), with the objects that name them.
// Pure.

import { addressOf } from '../../admission/webhooks/webhook-client.ts';
import type {
  Webhook,
  WebhookClientConfig,
} from '../../kinds/admissionregistration/admission-kinds.ts';
import { AVAILABLE } from '../../kinds/apiregistration/api-service.ts';
import { findCondition } from '../../kinds/meta/conditions.ts';
import type { ObjectView } from '../../objects/objects.ts';
import { converterId } from './extension-memory.ts';
import { serverAt } from '../../objects/routing/services/certificate-validity.ts';
import { serviceOfServer } from '../../objects/routing/services/extension-server.ts';

export interface ExtensionServer {
  /** The object that names the server, as kubectl takes it: `apiservice v1.example.com`. */
  readonly object: string;
  /** `HOST:PORT` */
  readonly server: string;
  /** Absent for aggregated API servers. `id` is the key under which the webhook's failures are recorded. */
  readonly webhook?: { readonly id: string; readonly title: string };
  /** Whether the object can be deleted without harm. */
  readonly isDispensable?: boolean;
  /** Set for an API server that does not answer. */
  readonly away?: { readonly since: string | undefined; readonly why: string | undefined };
}

const serverOf = (client: WebhookClientConfig): string => serverAt(addressOf(client, 0));

export function extensionServers(view: Pick<ObjectView, 'list'>): readonly ExtensionServer[] {
  const webhooks = (['MutatingWebhookConfiguration', 'ValidatingWebhookConfiguration'] as const)
    .flatMap((kind) => view.list(kind).map((configuration) => ({ kind, ...configuration })))
    .flatMap(({ kind, metadata, webhooks: all = [] }) =>
      (all as readonly Webhook[]).map(({ name, clientConfig }) => ({
        object: `${kind.toLowerCase()} ${metadata.name}`,
        server: serverOf(clientConfig),
        webhook: {
          id: `${kind}/${metadata.name}/${name}`,
          title: `webhook ${JSON.stringify(name)}`,
        },
        isDispensable: true,
      })),
    );
  const converters = view.list('CustomResourceDefinition').flatMap(({ metadata, spec }) => {
    const client = spec.conversion?.webhook?.clientConfig;
    const object = `customresourcedefinition ${metadata.name}`;
    const webhook = { id: converterId(metadata.name), title: 'the conversion webhook' };
    return client === undefined ? [] : [{ object, server: serverOf(client), webhook }];
  });
  const apis = view.list('APIService').flatMap((service) => {
    const target = serviceOfServer(service);
    const object = `apiservice ${service.metadata.name}`;
    if (target === undefined) return [];
    const server = serverOf({ service: target });
    const available = findCondition(service.status?.conditions ?? [], AVAILABLE);
    if (available?.status !== 'False') return [{ object, server }];
    const away = { since: available.lastTransitionTime, why: available.message };
    return [{ object, server, away }];
  });
  return [...webhooks, ...converters, ...apis];
}
