// Adapter: runs HAProxy as this machine's HTTP proxy. Writes its files, starts it, and applies changes while it runs.
//
//   site --updateOf--> commands -----------------------------------> files for the next start
//                 └--> files --checked--> started, or reloaded by the master process

import { chmod, chown, mkdir, readdir, readFile, rename, rm, rmdir } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import {
  asSkeinError,
  failed,
  ok,
  SkeinError,
  writeFileAtomic,
  wait,
  type Clock,
  type Result,
} from '../../../../runtime/index.ts';
import type { HttpProxy } from '../http-proxy.ts';
import { ADMIN_SOCKET, CONFIGURATION, filesOf, DEFAULT_CERTIFICATE } from '../proxy-files.ts';
import type { ProxyEnvironment } from '../proxy-files.ts';
import { findRejected, newParts, type Probe } from '../proxy-probe.ts';
import type { ProxySite } from '../proxy-site.ts';
import { updateOf, type LoadedSite } from '../proxy-update.ts';
import { checkBindAddresses, listensEverywhere } from './free-ports.ts';
import {
  check,
  findProgram,
  hasLua,
  isAlive,
  ownUser,
  start,
  stopOrphan,
  workerUid,
} from './haproxy-program.ts';
import { command, masterAt, watchEnd, type ProxyMaster } from './proxy-console.ts';
import { createProxyWorkers } from './proxy-workers.ts';
import { createProgramWatch, programOf, type ProgramState } from './replaced-program.ts';
import { createTrafficMeter } from './traffic-meter.ts';
import { createAccessReceiver } from './access-receiver.ts';
import { ACCESS_SOCKET } from '../access-log.ts';

const MASTER_SOCKET = 'master.sock';
const PID_FILE = 'haproxy.pid';
/** Records what the running proxy serves, for the peer's next run. */
const RUNNING = 'running.json';
const NEXT = 'next.cfg';
const PROBE = 'probe.cfg';

/** How long HAProxy may take to load its configuration, and how often it is polled. */
const RELOAD_TIMEOUT_MS = 15_000;
const POLL_INTERVAL_MS = 20;

const CURRENT: ProgramState = { type: 'current' };

export interface HaproxyOptions extends Pick<ProxyEnvironment, 'directory' | 'ports'> {
  /** The addresses to listen on, as they are now. */
  readonly addresses: () => readonly string[];
  /** Creates the default certificate for hosts that have none: chain and key, as PEM. */
  readonly makeCertificate: () => Promise<string>;
  /** The ports on which the peer itself listens. */
  readonly ownPorts?: readonly number[];
  readonly clock: Clock;
}

interface Running {
  readonly place: ProxyEnvironment;
  readonly site: LoadedSite;
}

export function createHaproxy(options: HaproxyOptions): HttpProxy {
  const { directory, clock } = options;
  const at = (name: string): string => join(directory, name);
  const meter = createTrafficMeter(at(ADMIN_SOCKET));
  const access = createAccessReceiver(at(ACCESS_SOCKET), clock);
  const workers = createProxyWorkers(at(MASTER_SOCKET));
  const programs = createProgramWatch(directory, clock);
  let installed: ProgramState = CURRENT;
  let known: Running | undefined;
  let written: ReadonlyMap<string, string> = new Map();
  /** The sections that were held after the last update. */
  let heldSections: readonly string[] | undefined;
  /** The pid of the master process when it last answered. */
  let lastPid: number | undefined;

  const listeners = new Set<() => void>();
  let stopWatching: (() => void) | undefined;
  const ignoreEnd = (): void => {
    stopWatching?.();
    stopWatching = undefined;
  };
  const watch = (): void => {
    if (listeners.size === 0 || known === undefined) return;
    stopWatching ??= watchEnd(at(MASTER_SOCKET), () => {
      stopWatching = undefined;
      // The master re-executes itself at each reload, which closes its connections.
      if (isAlive(directory, PID_FILE, lastPid)) clock.setTimer(POLL_INTERVAL_MS, watch);
      else listeners.forEach((ended) => ended());
    });
  };

  /** Only root and this peer may read the files, because they include private keys. */
  const put = (name: string, text: string): Promise<void> => writeFileAtomic(at(name), text);

  const prepare = async (): Promise<void> => {
    await mkdir(directory, { recursive: true, mode: 0o700 });
    const user = ownUser();
    if (user !== undefined) {
      // HAProxy's workers have their internal sockets in this directory. They cannot read its files.
      await chown(directory, 0, user.group);
      await chmod(directory, 0o710);
    }
    await readFile(at(DEFAULT_CERTIFICATE)).catch(async () =>
      put(DEFAULT_CERTIFICATE, await options.makeCertificate()),
    );
    known ??= await readFile(at(RUNNING), 'utf8').then(
      (text) => JSON.parse(text) as Running,
      () => undefined,
    );
  };

  /** During a reload the master is alive but does not answer. */
  const findMaster = async (): Promise<ProxyMaster | undefined> => {
    const endMs = clock.monotonicMs() + RELOAD_TIMEOUT_MS;
    for (;;) {
      const master = await masterAt(at(MASTER_SOCKET));
      lastPid = master?.pid ?? lastPid;
      const isOver = clock.monotonicMs() > endMs;
      if (master !== undefined || isOver || !isAlive(directory, PID_FILE, lastPid)) return master;
      await wait(clock, POLL_INTERVAL_MS);
    }
  };

  /** Checks whether HAProxy accepts the files written for it. */
  const checkNext = async (
    program: string,
    site: LoadedSite,
    isRunning: boolean,
  ): Promise<Result<void>> => {
    const running = isRunning ? await readFile(at(CONFIGURATION), 'utf8').catch(() => '') : '';
    const bound = await checkBindAddresses(
      await readFile(at(NEXT), 'utf8'),
      running,
      options.ownPorts,
    );
    if (!bound.ok) return bound;
    const faults = await check(program, directory, NEXT);
    if (faults === undefined) return ok(undefined);
    const probe: Probe = async (text) => {
      await put(PROBE, text);
      return (await check(program, directory, PROBE))?.lines;
    };
    let rejected: readonly string[] = [];
    for (const parts of newParts(site, known?.site)) {
      if (rejected.length === 0) rejected = await findRejected(parts, probe);
    }
    const details = rejected.length === 0 ? {} : { refused: rejected.join('\n') };
    const message = `the proxy rejected its configuration: ${faults.why}`;
    return failed(new SkeinError('invalid', message, details));
  };

  const isListening = async (): Promise<boolean> =>
    listensEverywhere(await readFile(at(CONFIGURATION), 'utf8').catch(() => ''));

  const load = async (program: string, isRunning: boolean): Promise<Result<void>> => {
    await meter.expectNewWorker();
    await rename(at(NEXT), at(CONFIGURATION));
    if (isRunning) {
      const reloaded = await reload();
      return reloaded.ok && !(await isListening()) ? reload() : reloaded;
    }
    const master = `unix@${MASTER_SOCKET},mode,600`;
    const args = ['-W', '-D', '-f', CONFIGURATION, '-p', PID_FILE, '-S', master];
    return start(program, directory, args);
  };

  /** The new processes take over the sockets, and the old ones end with their last connection. */
  const reload = async (): Promise<Result<void>> => {
    const before = await findMaster();
    if (before === undefined) return failed(new SkeinError('unavailable', 'the proxy has exited'));
    process.kill(before.pid, 'SIGUSR2');
    const endMs = clock.monotonicMs() + RELOAD_TIMEOUT_MS;
    while (clock.monotonicMs() < endMs) {
      await wait(clock, POLL_INTERVAL_MS);
      const now = await findMaster();
      if (now === undefined || now.failures > before.failures) break;
      if (now.reloads > before.reloads) return ok(undefined);
    }
    return failed(new SkeinError('unavailable', 'the proxy did not load its new configuration'));
  };

  /** Removes the keys of certificates that are no longer served. */
  const removeOld = async (files: ReadonlyMap<string, string>): Promise<void> => {
    const pems = (await readdir(directory)).filter((name) => /\.pem(\.part)?$/.test(name));
    const old = pems.filter((name) => name !== DEFAULT_CERTIFICATE && !files.has(name));
    await Promise.all(old.map((name) => rm(at(name), { force: true })));
  };

  let canHold: boolean | undefined;
  /** Holds need Lua. A program that cannot be loaded says nothing about the running one. */
  const supportedPart = async (program: string, site: ProxySite): Promise<ProxySite> => {
    const isUnknown = canHold === undefined && installed.type === 'current';
    if (isUnknown || installed.type === 'replaced') canHold = await hasLua(program);
    const runsWithoutHolds = known !== undefined && known.site.maps.holds === undefined;
    const { holds: _holds, ...maps } = site.maps;
    return (canHold ?? !runsWithoutHolds) ? site : { ...site, maps };
  };

  let isFirstServe = true;
  const serve = async (wanted: ProxySite): Promise<Result<void>> => {
    const master = await findMaster();
    const isRunning = master !== undefined;
    const program = (master && (await programOf(master))) ?? findProgram();
    installed = master && program ? await programs.examine(master, program) : CURRENT;
    if (program === undefined) {
      return failed(
        new SkeinError(
          'not-found',
          'haproxy is not installed on this machine: install that package',
        ),
      );
    }
    await prepare();
    const site = await supportedPart(program, wanted);
    await access.follow(site.sections, ownUser()?.group);
    heldSections ??= Object.keys(known?.site.maps.holds ?? {});
    const addresses = options.addresses();
    const settings = { directory, addresses, ports: options.ports, user: ownUser() };
    if (!isRunning) await stopOrphan(directory);
    // The proxy of a previous run may have lost listeners.
    if (isRunning && isFirstServe && !(await isListening())) known = undefined;
    isFirstServe = false;
    const isSame = isRunning && JSON.stringify(known?.place) === JSON.stringify(settings);
    const update = await workers.planUpdate(
      isSame && installed.type !== 'replaced' ? known?.site : undefined,
      site,
    );
    if (update.commands?.length === 0) return ok(undefined);
    // If this peer stops before the update is done, its next run does a full reload.
    await rm(at(RUNNING), { force: true });
    const done = update.commands && (await command(at(ADMIN_SOCKET), update.commands));
    const { next } = done?.ok === true ? update : updateOf(undefined, site);
    const files = filesOf(next, settings);
    // Most files are certificates, and few of them change.
    const same = written;
    written = new Map();
    for (const [name, text] of files) {
      if (name === CONFIGURATION) await put(done?.ok === true ? name : NEXT, text);
      else if (!isRunning || same.get(name) !== text) await put(name, text);
    }
    written = files;
    if (done?.ok !== true) {
      // Commands may have been partly applied. After any other failure the proxy still runs its old configuration.
      if (done !== undefined) known = undefined;
      if (installed.type === 'broken') return failed(new SkeinError('invalid', installed.why));
      const checked = await checkNext(program, next, isRunning);
      if (!checked.ok) return checked;
      known = undefined;
      const loaded = await load(program, isRunning);
      if (!loaded.ok) return loaded;
      if (installed.type === 'replaced') programs.reloadedFor(installed.files);
      installed = CURRENT;
      await removeOld(files);
    }
    await workers.passHolds(heldSections, next);
    heldSections = Object.keys(next.maps.holds ?? {});
    known = { place: settings, site: next };
    await put(RUNNING, JSON.stringify(known));
    return ok(undefined);
  };

  /** Calls are serialised, so that a stop cannot overtake a start. */
  let last: Promise<unknown> = Promise.resolve();
  const inTurn = (work: () => Promise<Result<void>>): Promise<Result<void>> => {
    const done = last
      .then(work)
      .catch((error: unknown): Result<void> => failed(asSkeinError(error)));
    last = done;
    return done;
  };

  return {
    workerUid,
    traffic: meter.read,
    serverTraffic: meter.serverTotals,
    onFailures: meter.onFailures,
    onRequests: access.onRequests,
    activity: workers.activity,
    programProblem: () => ('why' in installed ? installed.why : undefined),
    serve: (site) =>
      inTurn(async () => {
        const served = await serve(site);
        if (!served.ok) return served;
        watch();
        const slots = new Map(known?.site.sections.map((one) => [one.name, one.slots]));
        meter.follow(site.sections.map((one) => ({ ...one, slots: slots.get(one.name) ?? [] })));
        return served;
      }),
    onEnd: (ended) => {
      listeners.add(ended);
      return () => {
        listeners.delete(ended);
        if (listeners.size === 0) ignoreEnd();
      };
    },
    end: (drainTimeoutMs = 0) =>
      inTurn(async () => {
        ignoreEnd();
        meter.follow([]);
        const master = await findMaster();
        installed = CURRENT;
        known = undefined;
        lastPid = undefined;
        if (master !== undefined) process.kill(master.pid, 'SIGUSR1');
        const untilMs = clock.monotonicMs() + drainTimeoutMs;
        while (clock.monotonicMs() < untilMs && isAlive(directory, PID_FILE, master?.pid)) {
          await wait(clock, POLL_INTERVAL_MS);
        }
        access.close();
        await rm(directory, { recursive: true, force: true });
        // The parent directory was created for the proxy; it stays if the peer has other files in it.
        await rmdir(dirname(directory)).catch(() => undefined);
        return ok(undefined);
      }),
  };
}
