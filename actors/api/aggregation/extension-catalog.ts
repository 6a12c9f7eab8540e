// The discovery data of extension API servers: fetched in the background and cached, so that a dead server blocks no
// request.
//
//   unknown --asked--> Current --no answer--> Stale, with what it offered last --answer--> Current

import { failed, SkeinError } from '../../../runtime/index.ts';
import {
  AGGREGATOR,
  discoveryPath,
  identityHeaders,
  serviceOfServer,
  tlsOfServer,
} from '../../objects/routing/services/extension-server.ts';
import type { CallService } from '../../objects/routing/services/service-client.ts';
import type { GroupVersion, ServedResource } from '../discovery/catalog.ts';
import type { ApiOptions } from '../options.ts';
import type { ExtensionServer, ExtensionServers } from './extension-servers.ts';
import { foreignContents, type ForeignContents } from '../openapi/foreign-contents.ts';
import { offeredDocument, offeredResources } from './offered-resources.ts';

const REFRESH_INTERVAL_MS = 60_000;
const RESPONSE_TIMEOUT_MS = 5_000;
const RESPONSE_LIMIT_BYTES = 4 * 1024 * 1024;

/** A server's last discovery response. */
export interface Offer {
  readonly resources: readonly ServedResource[];
  /** The URL of the server's OpenAPI v3 document, if it has one. */
  readonly document?: string | undefined;
  /** The extension API server's part of the OpenAPI v2 document. */
  readonly contents?: ForeignContents | undefined;
  readonly isStale: boolean;
}

interface KnownOffer extends Offer {
  /** The version of the APIService at the time of the discovery request. */
  readonly of: string | undefined;
  readonly askedAtMs: number;
}

export interface ExtensionEntry extends GroupVersion {
  readonly priority: number;
  readonly document?: string | undefined;
  readonly contents?: ForeignContents | undefined;
}

const NOTHING: Offer = { resources: [], isStale: true };

const nobody: CallService = () =>
  Promise.resolve(
    failed(new SkeinError('unavailable', 'this peer does not contact extension API servers')),
  );

/** Returns the groups and versions of all extension API servers: the same value until something changes. */
export function createExtensionCatalog(
  { objects: { view }, ask = nobody, clock }: Pick<ApiOptions, 'objects' | 'ask' | 'clock'>,
  servers: ExtensionServers,
): () => readonly ExtensionEntry[] {
  const offers = new Map<string, KnownOffer>();
  const asking = new Set<string>();
  let entries: readonly ExtensionEntry[] | undefined;

  /** The body of a successful response from the extension API server. */
  const read = async (server: ExtensionServer, path: string): Promise<string | undefined> => {
    const target = serviceOfServer(server)!;
    const response = await ask({
      service: target,
      tls: tlsOfServer(view, server, target),
      path,
      headers: { accept: 'application/json', ...identityHeaders(AGGREGATOR) },
      timeoutMs: RESPONSE_TIMEOUT_MS,
      responseLimitBytes: RESPONSE_LIMIT_BYTES,
    });
    return response.ok && response.value.status === 200 ? String(response.value.body) : undefined;
  };

  const offerOf = async (server: ExtensionServer, before: Offer): Promise<Offer> => {
    const { group = '', version = '' } = server.spec ?? {};
    const list = await read(server, discoveryPath(server));
    const resources = list === undefined ? undefined : offeredResources(list, group, version);
    if (resources === undefined) return { ...before, isStale: true };
    const index = await read(server, '/openapi/v3');
    const document = index === undefined ? undefined : offeredDocument(index, group, version);
    // The URL contains a hash, so the same URL means the same content.
    if (document !== undefined && document === before.document) {
      return { ...before, resources, isStale: false };
    }
    const whole = await read(server, '/openapi/v2');
    const contents = whole === undefined ? undefined : foreignContents(whole, group, version);
    return { resources, document, contents, isStale: false };
  };

  const learn = async (server: ExtensionServer): Promise<void> => {
    const { name, resourceVersion: of } = server.metadata;
    asking.add(name);
    const before: Offer = offers.get(name) ?? NOTHING;
    const offer = await offerOf(server, before);
    asking.delete(name);
    offers.set(name, { ...offer, of, askedAtMs: clock.monotonicMs() });
    const isSame =
      offer.isStale === before.isStale &&
      offer.contents === before.contents &&
      offer.document === before.document &&
      JSON.stringify(offer.resources) === JSON.stringify(before.resources);
    if (!isSame) entries = undefined;
  };

  /**
   * Refreshes the discovery data of changed servers at once and of the rest periodically, while clients use discovery.
   */
  const refresh = (): void => {
    const nowMs = clock.monotonicMs();
    for (const server of servers.all()) {
      const { name, resourceVersion } = server.metadata;
      const offer = offers.get(name);
      const isFresh =
        offer?.of === resourceVersion && nowMs - (offer?.askedAtMs ?? 0) < REFRESH_INTERVAL_MS;
      if (!isFresh && !asking.has(name)) void learn(server);
    }
  };

  view.watch(['APIService'], ({ key, object }) => {
    if (object === undefined) offers.delete(key.name);
    entries = undefined;
    refresh();
  });
  refresh();

  return () => {
    refresh();
    return (entries ??= servers.all().map((server) => {
      const { resources, document, contents, isStale } =
        offers.get(server.metadata.name) ?? NOTHING;
      const { group = '', version = '', groupPriorityMinimum: priority = 0 } = server.spec ?? {};
      const stale = isStale ? { isStale } : {};
      return { group, version, resources, document, contents, priority, ...stale };
    }));
  };
}
