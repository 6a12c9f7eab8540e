// Passes the streams that other zones open to a light peer on to its full peer, since they are about the whole zone.

import { z } from 'zod';
import { FEDERATION_SERVICES, joinStreams } from '../../mesh/index.ts';
import type { FederationLinks, FederationService, Mesh } from '../../mesh/index.ts';
import type { FullPeerAccess } from './light-log.ts';

const PROTOCOL = 'light-tie';

const passedOn = z.object({
  zone: z.string(),
  service: z.enum(FEDERATION_SERVICES),
  header: z.unknown(),
});

type Handler = Parameters<FederationLinks['handle']>[1];

/** On a light peer, the handlers that features set are never called. */
export function forwardingLinks<L extends FederationLinks>(
  links: L,
  mesh: Pick<Mesh, 'handleStream' | 'openStream'>,
  fullPeer: FullPeerAccess | undefined,
): L {
  if (fullPeer === undefined) return acceptingForwarded(links, mesh);
  for (const service of FEDERATION_SERVICES) {
    links.handle(service, (zone, header, stream) => {
      // The stream may fail before it is joined, and an error without a listener would crash the process.
      stream.on('error', () => stream.destroy());
      const peer = fullPeer.peer();
      // Never serve the stream here instead: to another zone, objects that the partial replica lacks would look
      // deleted.
      if (peer === undefined) return void stream.destroy();
      void mesh.openStream(peer, PROTOCOL, { zone, service, header }).then((opened) => {
        if (opened.ok) joinStreams(stream, opened.value);
        else stream.destroy(opened.error);
      });
    });
  }
  // Features start on light peers too. Their handlers must not replace the forwarding ones.
  return { ...links, handle: () => () => undefined };
}

function acceptingForwarded<L extends FederationLinks>(
  links: L,
  mesh: Pick<Mesh, 'handleStream'>,
): L {
  const handlers = new Map<FederationService, Handler>();
  mesh.handleStream(PROTOCOL, (_from, asked, stream) => {
    const { data } = passedOn.safeParse(asked);
    const handler = data && handlers.get(data.service);
    if (handler === undefined) stream.destroy();
    else handler(data!.zone, data!.header, stream);
  });
  const handle: FederationLinks['handle'] = (service, handler) => {
    handlers.set(service, handler);
    const stop = links.handle(service, handler);
    return () => {
      handlers.delete(service);
      stop();
    };
  };
  return { ...links, handle };
}
