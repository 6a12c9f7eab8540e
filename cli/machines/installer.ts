// Runs `skein install` on machines over SSH, and keeps the outcome and the notes of each.

import { listText } from '../../actors/index.ts';
import { mapConcurrently } from '../../runtime/index.ts';
import { asFailure } from '../shell/failure.ts';
import type { Terminal } from '../shell/terminal.ts';
import { nameOf } from './add-plan.ts';
import { OWN_SKEIN, type Inspected } from './inspection.ts';
import { mergeNotes, parseReport, STEP, type InstallationReport } from './installation-report.ts';
import { CONCURRENCY } from './machine-list.ts';
import { startProgress } from './machine-progress.ts';
import type { Release } from './releases.ts';
import { PROGRAM } from './service/service-program.ts';
import { quote } from './ssh.ts';
import { sendRelease, shareRelease, UPLOAD, type Sharing } from './release-transfer.ts';

interface MachineState {
  program: string;
  /** Of the last run, whose notes replace those of earlier runs. */
  report?: InstallationReport;
  readonly notes: string[];
  /** What was achieved, or why it has failed. */
  outcome: string;
  hasFailed: boolean;
}

export interface Installer {
  readonly show: (machine: Inspected, text: string) => void;
  /** Also printed where the progress is not shown. */
  readonly showWait: (machine: Inspected, text: string) => void;
  readonly note: (machine: Inspected, text: string) => void;
  readonly setOutcome: (machine: Inspected, text: string) => void;
  /** Lets machines copy the release from each other as far as they can, so that `send` has less to do. */
  readonly share: (
    machines: readonly Inspected[],
    release: Release,
    portOf: Sharing['portOf'],
  ) => Promise<void>;
  /** Later runs use this release instead of the installed one. */
  readonly send: (machine: Inspected, release: Release) => Promise<void>;
  readonly install: (machine: Inspected, flags: readonly string[], input?: string) => Promise<void>;
  readonly reportOf: (machine: Inspected) => InstallationReport | undefined;
  /** Runs a step on those machines that have not failed. Resolves with the machines for which it has succeeded. */
  readonly each: (
    machines: readonly Inspected[],
    step: (machine: Inspected) => Promise<void>,
  ) => Promise<readonly Inspected[]>;
  readonly hasFailed: (machine: Inspected) => boolean;
  /** Prints the line of each machine, and then the notes. */
  readonly end: () => void;
}

function resultText({ outcome, report, hasFailed }: MachineState): string {
  if (hasFailed || report === undefined) return outcome;
  if (report.hasFault) return `${outcome}, but has a fault`;
  if (report.missingPackages.length > 0)
    return `${outcome}, but lacks ${listText(report.missingPackages)}`;
  return report.hasPassedProbe ? `${outcome}, and has passed its probe` : outcome;
}

/** The engine is the last step of the preparation. */
function stepText(line: string, flags: readonly string[]): string {
  if (!line.startsWith('Container engine: ')) return line;
  return flags.includes('--prepare') ? 'is prepared' : 'starting the peer, and probing it';
}

export function createInstaller(terminal: Terminal, machines: readonly Inspected[]): Installer {
  const progress = startProgress(
    terminal,
    machines.map(({ remote }) => remote.destination),
  );
  const states = new Map(
    machines.map((machine): [Inspected, MachineState] => [
      machine,
      { program: PROGRAM, notes: [], outcome: 'has no peer yet', hasFailed: false },
    ]),
  );
  const stateOf = (machine: Inspected): MachineState => states.get(machine)!;
  const show: Installer['show'] = ({ remote }, text) => progress.set(remote.destination, text);
  const hasFailed: Installer['hasFailed'] = (machine) => stateOf(machine).hasFailed;
  return {
    show,
    showWait: (machine, text) => {
      show(machine, text);
      progress.announce(`${nameOf(machine)} ${text}`);
    },
    hasFailed,
    note: (machine, text) => void stateOf(machine).notes.push(text),
    setOutcome: (machine, text) => void (stateOf(machine).outcome = text),
    reportOf: (machine) => stateOf(machine).report,
    share: async (some, release, portOf) => {
      progress.announce(`Installing Skein ${release.version}.`);
      for (const machine of await shareRelease(some, release, { terminal, portOf, show }))
        stateOf(machine).program = UPLOAD;
      terminal.interrupted.throwIfAborted();
    },
    send: async (machine, release) => {
      const state = stateOf(machine);
      if (state.program !== UPLOAD)
        state.program = await sendRelease(machine, release, (text) => show(machine, text), true);
    },
    install: async (machine, flags, input = '') => {
      const state = stateOf(machine);
      const onLine = (line: string): void => {
        if (STEP.test(line)) show(machine, stepText(line, flags));
        if (line.startsWith('Waiting for'))
          progress.announce(
            'Another program holds the lock of a package manager. Waiting for up to 15 minutes.',
          );
      };
      const command = [state.program, 'install', ...flags].map(quote).join(' ');
      state.report = parseReport(await machine.remote.run(command, { input, onLine }));
      const { unusedToken } = state.report;
      if (unusedToken !== undefined)
        await machine.remote.run(`${OWN_SKEIN} token revoke ${unusedToken}`);
    },
    each: async (some, step) => {
      await mapConcurrently(
        some.filter((machine) => !hasFailed(machine)),
        CONCURRENCY,
        async (machine) => {
          const state = stateOf(machine);
          await step(machine).catch((error: unknown) => {
            state.outcome = terminal.interrupted.aborted
              ? 'interrupted: run this command again to finish'
              : `failed: ${asFailure(error).message}`;
            state.hasFailed = true;
          });
          show(machine, resultText(state));
        },
      );
      terminal.interrupted.throwIfAborted();
      return some.filter((machine) => !hasFailed(machine));
    },
    end: () => {
      for (const [machine, state] of states) show(machine, resultText(state));
      progress.end();
      const notes = [...states].map(([machine, { report, notes: own }]) => ({
        name: nameOf(machine),
        notes: [...(report?.notes ?? []), ...own],
      }));
      for (const line of mergeNotes(notes)) terminal.err(`${line}\n`);
    },
  };
}
