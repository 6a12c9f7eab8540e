// A test machine: a minimal Debian that boots systemd in namespaces of its own.

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { basename, join, resolve } from 'node:path';
import { createCgroup, removeCgroup } from './machine-cgroup.ts';
import { shell, tryShell, type CommandResult } from './shell.ts';
import { checkLogText } from '../uncaught-errors.ts';
import { eventually } from '../until.ts';

export const BOOT = resolve('tests/acceptance/boot.sh');
export const NAMESPACES = ['--mount', '--pid', '--uts', '--ipc', '--net', '--cgroup'];
/** The command prefix that gives a program the environment of root's login. */
export const AS_ROOT = [
  'env',
  '--ignore-environment',
  '--chdir=/root',
  'HOME=/root',
  'PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin',
];

/**
 * Discards the unsynced writes of the machine's geo-replicated volumes, by the ioctl for a shutdown without a flush.
 * Btrfs has it from Linux 6.19 on. The rest of the machine's disk keeps such writes, because the kernel is shared.
 */
const SHUT_DOWN_VOLUMES = `findmnt -rn -t btrfs -o SOURCE,TARGET | sed -n 's|^/dev/loop[0-9]* ||p' |
  xargs -r perl -e 'for (@ARGV) { open(my $mount, "<", $_); ioctl($mount, 0x8004587d, my $flags = pack("L", 2)) or die $! }'`;

/** Copies the image without /usr, which is most of it: boot.sh mounts that as an overlay. */
export const COPY_IMAGE = `rm -rf "$ROOT" "$ROOT.overlay"; mkdir -p "$ROOT/usr" "$ROOT.overlay"
  find "$IMAGE" -mindepth 1 -maxdepth 1 ! -name usr -exec cp -a -t "$ROOT" {} +`;

export interface MachinePlan {
  readonly name: string;
  readonly directory: string;
  /** The root directory that a new installation starts from. The machine never changes it. */
  readonly image: string;
  /** Changes the root directory of a new installation before its first boot. */
  readonly adaptSystem: (root: string) => Promise<void>;
  /** Connects the network namespace of this process. */
  readonly plugIn: (pid: number) => Promise<void>;
}

export interface Machine {
  /** Its root directory, as the test sees it. Its `usr` holds only the files that differ from the image. */
  readonly root: string;
  /** Runs a script as root in /root. */
  readonly tryRun: (script: string) => Promise<CommandResult>;
  /** The same, and fails the test unless the script succeeds. */
  readonly run: (script: string) => Promise<string>;
  /** Runs a script with the test's own programs in the machine's network, for what the machine lacks. */
  readonly runInNetwork: (script: string) => Promise<string>;
  /** The peer's log from all boots. The machine may be off. */
  readonly readPeerLog: () => Promise<string>;
  readonly boot: () => Promise<void>;
  /** Lets systemd stop everything, and then cuts the power. */
  readonly shutDown: () => Promise<void>;
  /** Cuts the power. */
  readonly powerOff: () => Promise<void>;
  /** Cuts the power, and boots a new installation on an empty disk. */
  readonly reinstall: () => Promise<void>;
}

interface Running {
  /** Of systemd, in the test's process namespace. */
  readonly pid: number;
  readonly exited: Promise<unknown>;
  readonly stop: () => Promise<void>;
}

async function start({ name, directory, image }: MachinePlan, root: string): Promise<Running> {
  const cgroup = createCgroup(`${basename(directory)}-${name}`);
  const enter = cgroup.map((one) => `echo $$ > ${one}/cgroup.procs`).join('; ');
  const words = [...NAMESPACES, '--fork', '--kill-child', 'sh', BOOT, root, image];
  // The machine ends with the test's process, however that ends.
  const script = `${enter}; exec setpriv --pdeathsig KILL unshare "$@"`;
  const parent = spawn('sh', ['-ec', script, 'sh', ...words], {
    stdio: ['ignore', 'ignore', 'inherit'],
  });
  const exited = once(parent, 'exit');
  const children = `/proc/${parent.pid}/task/${parent.pid}/children`;
  const pid = await eventually(
    () => Promise.resolve(Number(readFileSync(children, 'utf8'))),
    (child) => child > 0 && readFileSync(`/proc/${child}/comm`, 'utf8') === 'systemd\n',
  );
  const stop = async (): Promise<void> => {
    parent.kill('SIGKILL');
    await exited;
    await removeCgroup(cgroup);
  };
  return { pid, exited, stop };
}

/** The machine is off, and its disk is empty until `reinstall`. */
export function createMachine(plan: MachinePlan): Machine {
  const root = join(plan.directory, plan.name);
  let running: Running | undefined;
  const enter = (...namespaces: readonly string[]): readonly string[] => {
    if (running === undefined) throw new Error(`the machine ${plan.name} is off`);
    return ['nsenter', `--target=${running.pid}`, ...namespaces];
  };
  const inside = (): readonly string[] => [...enter(...NAMESPACES), ...AS_ROOT];
  const machine: Machine = {
    root,
    tryRun: (script) => tryShell(script, { inside: inside() }),
    run: (script) => shell(script, { inside: inside() }),
    runInNetwork: (script) => shell(script, { inside: enter('--net') }),
    readPeerLog: async () =>
      (await tryShell(`journalctl --directory=${root}/var/log/journal -u skein -o cat`)).output,
    boot: async () => {
      running = await start(plan, root);
      const run = running;
      // The kernel ends the first process of a namespace with SIGHUP when it asks for a reboot.
      void run.exited.then(async (exit) => {
        if (running !== run || (exit as readonly unknown[])[1] !== 'SIGHUP') return;
        running = undefined;
        await run.stop();
        await machine.boot();
      });
      await plan.plugIn(running.pid);
      await eventually(
        () => machine.tryRun('systemctl is-system-running --wait'),
        ({ output }) => /^(running|degraded)$/m.test(output),
      );
    },
    shutDown: async () => {
      const { exited, stop } = running!;
      await machine.tryRun('systemctl poweroff');
      await exited;
      running = undefined;
      await stop();
    },
    powerOff: async () => {
      // The network namespace outlives its processes for a moment, and a kernel without power responds to nothing.
      if (running !== undefined) {
        await tryShell('ip link set eth0 down; ip link set eth1 down', { inside: enter('--net') });
        await tryShell(SHUT_DOWN_VOLUMES, { inside: inside() });
      }
      const stopped = running?.stop();
      running = undefined;
      await stopped;
      checkLogText(plan.name, await machine.readPeerLog());
    },
    reinstall: async () => {
      await machine.powerOff();
      await shell(COPY_IMAGE, { env: { ROOT: root, IMAGE: plan.image } });
      await plan.adaptSystem(root);
      await machine.boot();
    },
  };
  return machine;
}
