// Kubelet plugin registration: discovers drivers by the sockets that they create in a directory, and registers them.
//
//   a new socket --> GetInfo --> opened --> NotifyRegistrationStatus --> it can be asked, until its socket is gone

import { watch, type FSWatcher } from 'node:fs';
import { readdir, stat } from 'node:fs/promises';
import { isAbsolute, join } from 'node:path';
import {
  failed,
  ok,
  orUndefined,
  SkeinError,
  untilSharedWakeup,
  wait,
} from '../../../../../runtime/index.ts';
import type { Clock, Logger, Result, Timer } from '../../../../../runtime/index.ts';
import type { PluginInfo } from './plugin-protocol.ts';
import { openPluginSocket } from './plugin-socket.ts';

/** How often the directory is read. While it has no socket, it is watched instead, and read only as a fallback. */
const POLL_INTERVAL_MS = { inUse: 1_000, watched: 60_000 } as const;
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
  /** Called with the registered drivers once all have answered or timed out, and after each later poll. */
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
  /** False if it has to be repeated. */
  const notify = async (): Promise<boolean> => {
    const names = [...known.values()].flatMap(({ registered }) => registered?.driver ?? []).sort();
    return isClosed || (await kind.present?.(names))?.ok !== false;
  };
  /** True if there is nothing to do until the directory changes. */
  const scan = async (): Promise<boolean> => {
    const sockets = await socketsIn(directory);
    for (const [name, { socket }] of known) if (sockets.get(name) !== socket) forget(name);
    const fresh = [...sockets].filter(([name]) => !known.has(name));
    if (fresh.length > 0) {
      const met = Promise.all(fresh.map(([name, socket]) => meet(name, socket)));
      await Promise.race([met, wait(clock, REGISTRATION_TIMEOUT_MS)]);
    }
    return (await notify()) && sockets.size === 0;
  };
  let timer: Timer | undefined;
  let watcher: FSWatcher | undefined;
  const schedule = (intervalMs: number): void => {
    timer?.cancel();
    if (!isClosed) timer = clock.setTimer(untilSharedWakeup(clock, intervalMs), again);
  };
  const unwatch = (): void => {
    watcher?.close();
    watcher = undefined;
  };
  let isIdle = false;
  const again = (): void => {
    timer = undefined;
    unwatch();
    // The watch starts before the scan, so that no change falls between them.
    if (isIdle) watcher = watchDirectory(directory, onChange);
    isIdle = false;
    void scan()
      .then((isDone) => (isIdle = isDone))
      .finally(() =>
        schedule(POLL_INTERVAL_MS[isIdle && watcher !== undefined ? 'watched' : 'inUse']),
      );
  };
  const onChange = (): void => {
    unwatch();
    if (timer !== undefined) schedule(POLL_INTERVAL_MS.inUse);
  };
  again();
  return {
    find: (driver) =>
      [...known.values()].find(({ registered }) => registered?.driver === driver)?.registered
        ?.plugin,
    close: () => {
      isClosed = true;
      timer?.cancel();
      unwatch();
      for (const name of known.keys()) forget(name);
    },
  };
}

/** Undefined if the directory is missing, or the kernel has no watch left. */
function watchDirectory(directory: string, onChange: () => void): FSWatcher | undefined {
  return orUndefined(() => watch(directory, { persistent: false }, onChange).on('error', onChange));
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
