// Adapter: receives the access log from HAProxy's workers.

import { chmod, chown, rm } from 'node:fs/promises';
import { once } from 'node:events';
import { createServer, type Server, type Socket } from 'node:net';
import { wait, type Clock } from '../../../../runtime/index.ts';
import { parseRequests } from '../access-log.ts';
import type { RequestListener } from '../http-proxy.ts';
import type { ProxySection } from '../proxy-site.ts';

/** A read of less means that the peer has caught up. It then pauses, since waking for each request would cost more than the request. */
const BACKLOG_BYTES = 4_096;
const PAUSE_MS = 200;

export interface AccessReceiver {
  /** Passes the requests of these sections on from now on. `group` is that of the workers. */
  readonly follow: (sections: readonly ProxySection[], group: number | undefined) => Promise<void>;
  readonly onRequests: (listener: RequestListener) => void;
  readonly close: () => void;
}

export function createAccessReceiver(path: string, clock: Clock): AccessReceiver {
  let server: Server | undefined;
  let listener: RequestListener | undefined;
  let services = new Map<string, string>();
  /** Requests to the sections before the last change may still be on their way. */
  let earlier = services;
  const sockets = new Set<Socket>();

  async function receive(socket: Socket): Promise<void> {
    let rest = '';
    for await (const chunk of socket.setEncoding('utf8') as AsyncIterable<string>) {
      const lines = (rest + chunk).split('\n');
      rest = lines.pop()!;
      for (const [section, requests] of parseRequests(lines)) {
        const service = services.get(section) ?? earlier.get(section);
        if (service !== undefined) listener?.(service, requests);
      }
      if (chunk.length < BACKLOG_BYTES) await wait(clock, PAUSE_MS);
    }
  }

  function accept(socket: Socket): void {
    sockets.add(socket.unref());
    // The proxy connects again by itself.
    void receive(socket)
      .catch(() => undefined)
      .finally(() => sockets.delete(socket));
  }

  async function listen(group: number | undefined): Promise<Server> {
    await rm(path, { force: true });
    const listening = createServer({ highWaterMark: 1 }, accept).unref();
    await once(listening.listen(path), 'listening');
    if (group !== undefined) await chown(path, 0, group);
    await chmod(path, 0o660);
    return listening;
  }

  return {
    follow: async (sections, group) => {
      const logged = sections.flatMap(({ name, service, hasNoAccessLog }) =>
        service === undefined || hasNoAccessLog === true ? [] : [[name, service] as const],
      );
      if (logged.length !== services.size || logged.some(([name]) => !services.has(name))) {
        earlier = services;
        services = new Map(logged);
      }
      server ??= await listen(group);
    },
    onRequests: (next) => void (listener = next),
    close: () => {
      server?.close();
      server = undefined;
      for (const socket of sockets) socket.destroy();
    },
  };
}
