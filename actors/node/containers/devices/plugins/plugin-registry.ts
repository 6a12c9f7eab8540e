// Kubelet plugin registration: discovers drivers by the sockets that they create in a directory, and registers them.
//
//   a new socket --> GetInfo --> opened --> NotifyRegistrationStatus --> it can be asked, until its socket is gone

import { readdir, stat } from 'node:fs/promises';
import { isAbsolute, join } from 'node:path';
import { failed, ok, SkeinError, wait } from '../../../../../runtime/index.ts';
import type { Clock, Logger, Result, Timer } from '../../../../../runtime/index.ts';
import type { PluginInfo } from './plugin-protocol.ts';
import { openPluginSocket } from './plugin-socket.ts';

/** How often the directory is read. */
const POLL_INTERVAL_MS = 1_000;
/** A driver that does not respond delays the registration of other drivers for this long. */
const REGISTRATION_TIMEOUT_MS = 5_000;

/** One type of kubelet plugin. Sockets of other plugin types are ignored. */
export interface PluginKind<P> {
  /** The `PluginInfo.type` of these plugins. */
  readonly type: string;
  /** The name for this type of plugin in the peer log. */
  readonly what: string;
  /** Why this node rejects the driver; undefined if the driver is accepted. */
  readonly refusalOf: (info: PluginInfo) => string | undefined;
  /** An `invalid` error is reported to the driver. After other errors, registration is retried. */
  readonly open: (name: string, endpoint: string) => Promise<Result<P>>;
  readonly close: (plugin: P) => void;
  /** Called with the registered drivers once all have answered or timed out, and then every second. */
  readonly present?: (names: readonly string[]) => Promise<Result<void>>;
}

export interface PluginRegistry<P> {
  /** Undefined while no such driver is registered. */
  readonly find: (driver: string) => P | undefined;
  readonly close: () => void;
}

interface Known<P> {
  /** Identifies the socket file; it differs when a restarted driver reuses the name. */
  readonly socket: string;
  /** Undefined for a driver of another kind, and during registration. */
  readonly registered?: { readonly driver: string; readonly plugin: P };
}

export function openPluginRegistry<P>(
  directory: string,
  kind: PluginKind<P>,
  clock: Clock,
  log: Logger,
): PluginRegistry<P> {
  /** By the name of the socket. */
  const known = new Map<string, Known<P>>();
  let isClosed = false;

  const forget = (name: string): void => {
    const one = known.get(name)?.registered;
    known.delete(name);
    if (one === undefined) return;
    kind.close(one.plugin);
    log.info(`a driver for ${kind.what} was unregistered`, { driver: one.driver });
  };
  const meet = async (name: string, socket: string): Promise<void> => {
    known.set(name, { socket });
    const found = await register(join(directory, name), kind);
    if (isClosed || known.get(name)?.socket !== socket) {
      if (found.ok && found.value !== undefined) kind.close(found.value.plugin);
    } else if (!found.ok) {
      // The socket may exist before the program behind it is ready, so registration is retried.
      known.delete(name);
      log.debug('failed to register a driver', { socket: name, why: found.error.message });
    } else if (found.value !== undefined) {
      known.set(name, { socket, registered: found.value });
      log.info(`a driver for ${kind.what} was registered`, { driver: found.value.driver });
    }
  };
  const notify = async (): Promise<void> => {
    const names = [...known.values()].flatMap(({ registered }) => registered?.driver ?? []).sort();
    if (!isClosed) await kind.present?.(names);
  };
  const scan = async (): Promise<void> => {
    const sockets = await socketsIn(directory);
    for (const [name, { socket }] of known) if (sockets.get(name) !== socket) forget(name);
    const fresh = [...sockets].filter(([name]) => !known.has(name));
    if (fresh.length > 0) {
      const met = Promise.all(fresh.map(([name, socket]) => meet(name, socket)));
      await Promise.race([met, wait(clock, REGISTRATION_TIMEOUT_MS)]);
    }
    await notify();
  };
  let timer: Timer | undefined;
  const again = (): void => {
    void scan().finally(() => {
      if (!isClosed) timer = clock.setTimer(POLL_INTERVAL_MS, again);
    });
  };
  again();
  return {
    find: (driver) =>
      [...known.values()].find(({ registered }) => registered?.driver === driver)?.registered
        ?.plugin,
    close: () => {
      isClosed = true;
      timer?.cancel();
      for (const name of known.keys()) forget(name);
    },
  };
}

/** The identity of each socket file, by name, to distinguish it from an earlier socket with the same name. */
async function socketsIn(directory: string): Promise<ReadonlyMap<string, string>> {
  const found = new Map<string, string>();
  for (const name of await readdir(directory).catch((): string[] => [])) {
    if (!name.endsWith('.sock') || name.startsWith('.')) continue;
    const one = await stat(join(directory, name)).catch(() => undefined);
    if (one !== undefined) found.set(name, `${one.ino} ${one.ctimeMs}`);
  }
  return found;
}

/** Undefined for the socket of another plugin type, which this registry ignores. */
async function register<P>(
  path: string,
  kind: PluginKind<P>,
): Promise<Result<{ readonly driver: string; readonly plugin: P } | undefined>> {
  const client = openPluginSocket(path);
  const notify = (error: string) =>
    client.call('/pluginregistration.Registration/NotifyRegistrationStatus', {
      pluginRegistered: error === '',
      error,
    });
  try {
    const info = await client.call('/pluginregistration.Registration/GetInfo', {});
    if (!info.ok) return info;
    if (info.value.type !== kind.type) return ok(undefined);
    const { name, endpoint } = info.value;
    const refusal = faultOf(info.value) ?? kind.refusalOf(info.value);
    if (refusal !== undefined) {
      await notify(refusal);
      return failed(new SkeinError('unsupported', refusal));
    }
    const plugin = await kind.open(name, endpoint === '' ? path : endpoint);
    if (!plugin.ok) {
      if (plugin.error.code === 'invalid') await notify(plugin.error.message);
      return plugin;
    }
    const notified = await notify('');
    if (notified.ok) return ok({ driver: name, plugin: plugin.value });
    kind.close(plugin.value);
    return notified;
  } finally {
    client.close();
  }
}

function faultOf({ name, endpoint }: PluginInfo): string | undefined {
  if (name === '') return 'the driver reported no name';
  const isInvalid = endpoint !== '' && !isAbsolute(endpoint);
  return isInvalid ? `the endpoint ${endpoint} is not an absolute path` : undefined;
}
