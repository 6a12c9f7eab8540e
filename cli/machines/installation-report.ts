// Reads the output of `skein install`, which may be of any release, and merges the notes of several machines. Pure.

/** What is being done. */
export const STEP = /^(Installing |Waiting for another process |Container engine: )/;
/** Lines that only repeat a success, advise root, or hold a token. */
const UNSHOWN =
  /^(ok |skip |probe of |no node was probed|`systemctl status|`skein token create|To add a machine|Skein (is|was already) installed|(Internal|Public) address: |To keep the cluster|This machine does not fully work|The peer must restart|No ports were opened:)|--token /;
const FAULT =
  /^(probe of \S+: failed|No container engine works|The probe could not run|Skein is installed as a service\. It is not ready)/m;

export interface InstallationReport {
  readonly notes: readonly string[];
  /** The peer is not ready, or the machine cannot run pods. */
  readonly hasFault: boolean;
  readonly hasPassedProbe: boolean;
  readonly missingPackages: readonly string[];
  readonly needsRestart: boolean;
  /** The id of the token that the first machine of a zone creates for the others. */
  readonly unusedToken: string | undefined;
}

export function parseReport(output: string): InstallationReport {
  // An indented line continues the one before.
  const paragraphs = output.split(/\n(?! )/).filter((text) => text !== '');
  const isNotReady = output.includes('It is not ready yet');
  return {
    notes: [
      ...paragraphs.filter((text) => !STEP.test(text) && !UNSHOWN.test(text)),
      ...(isNotReady ? ['The peer is not ready yet: see `journalctl -u skein` there.'] : []),
    ],
    hasFault: FAULT.test(output),
    hasPassedProbe: /^probe of \S+: passed/m.test(output),
    missingPackages: output.match(/(?<=^The package )\S+(?= is missing)/gm) ?? [],
    needsRestart: /^The peer must restart/m.test(output),
    unusedToken: /--token (\w+)\./.exec(output)?.[1],
  };
}

export interface MachineNotes {
  readonly name: string;
  readonly notes: readonly string[];
}

/** Each note once, after the names of the machines that have it. */
export function mergeNotes(machines: readonly MachineNotes[]): readonly string[] {
  const all = machines.flatMap(({ name, notes }) =>
    [...new Set(notes)].map((note) => {
      const own = `${RegExp.escape(name)}(?![\\w.-])`;
      // A remedy keeps the name, since it may be part of a command.
      const [sentence = '', ...remedy] = note.split(' -> ');
      const general = sentence
        .replace(new RegExp(`^(fault|note ) {2}(${own}: )?`), (_, mark: string) =>
          mark === 'fault' ? 'fault: ' : '',
        )
        .replaceAll(new RegExp(`(?<=^|\\b(?:of|on) )${own}`, 'g'), 'the machine');
      return { name, text: [general, ...remedy].join(' -> ') };
    }),
  );
  return [...Map.groupBy(all, ({ text }) => text)].map(
    ([text, same]) => `${[...new Set(same.map(({ name }) => name))].join(', ')}: ${text}`,
  );
}
