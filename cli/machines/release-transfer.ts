// Gets the executable of a release onto machines: from this computer, or from a machine that has received it.
//
// The checksum always comes from this computer, so a machine need not trust the source of its copy.

import { mapConcurrently, randomHex } from '../../runtime/index.ts';
import { portsOf } from '../client/command-ports.ts';
import { bytesText } from '../output/amounts.ts';
import type { Terminal } from '../shell/terminal.ts';
import { addressesOf, nameOf } from './add-plan.ts';
import type { Inspected } from './inspection.ts';
import { CONCURRENCY } from './machine-list.ts';
import { probeFrom, startListeners, stopListeners } from './port-probes.ts';
import type { Release } from './releases.ts';
import { PROGRAM } from './service/service-program.ts';
import { quote } from './ssh.ts';

/** Beside the program, because temporary directories are often mounted with noexec. */
export const UPLOAD = `${PROGRAM}.upload`;
const COMPRESSED = `${UPLOAD}.gz`;
const COPY_TIMEOUT_SECONDS = 60;

/** `source` is a command that prints the compressed executable. */
function unpackScript({ digest }: Release, source: string): string {
  const check = `echo '${digest.replace('sha256:', '')}  ${UPLOAD}' | sha256sum --check --quiet >&2`;
  return `rm -f ${UPLOAD} ${COMPRESSED}; ${source} | gzip -d > ${UPLOAD}; ${check}; chmod 755 ${UPLOAD}`;
}

async function upload(
  { remote }: Inspected,
  release: Release,
  source: string,
  progress: (text: string) => void,
  showsBytes: boolean,
): Promise<void> {
  const { version, architecture, compressed } = release;
  const text = `sending Skein ${version} for ${architecture}`;
  const onSent = (bytes: number): void =>
    progress(`${text}: ${bytesText(bytes)} of ${bytesText(compressed.length)}`);
  progress(text);
  await remote.run(unpackScript(release, source), {
    input: compressed,
    ...(showsBytes && { onSent }),
  });
}

/** Resolves with the path of the release's executable on the machine. It is sent unless it is installed. */
export async function sendRelease(
  machine: Inspected,
  release: Release,
  progress: (text: string) => void,
  showsBytes: boolean = false,
): Promise<string> {
  if (machine.digest === release.digest) return PROGRAM;
  await upload(machine, release, 'cat', progress, showsBytes);
  return UPLOAD;
}

export const removeUpload = ({ remote }: Inspected): Promise<unknown> =>
  remote.run(`rm -f ${UPLOAD} ${COMPRESSED}`).catch(() => undefined);

export interface Sharing {
  readonly terminal: Terminal;
  /** The port on which the machine's peer will listen, and which the others must reach anyway. */
  readonly portOf: (machine: Inspected) => number;
  readonly show: (machine: Inspected, text: string) => void;
}

/**
 * Sends the release to one machine, from which the others copy it. Resolves with those that have it as `UPLOAD`. Never
 * rejects: `sendRelease` serves the rest, such as machines that a firewall keeps from each other.
 */
export async function shareRelease(
  machines: readonly Inspected[],
  release: Release,
  { terminal, portOf, show }: Sharing,
): Promise<readonly Inspected[]> {
  const lacking = machines.filter(({ digest }) => digest !== release.digest);
  const source = lacking.find(({ hasService }) => !hasService);
  const others = lacking.filter((machine) => machine !== source);
  if (source === undefined || others.length === 0) return [];
  const port = portOf(source);
  const password = randomHex(portsOf(terminal).random, 16);
  const greeting = `skein-release-${nameOf(source)}`;
  const served: Inspected[] = [];

  async function copyTo(machine: Inspected, from: Inspected): Promise<void> {
    const probes = addressesOf(from).map((host) => ({ host, port, greeting }));
    const [reached] = await probeFrom(machine.remote, probes);
    if (reached === undefined) return;
    show(machine, `copying Skein ${release.version} from ${nameOf(from)}`);
    const download = `exec 3<> ${quote(`/dev/tcp/${reached.host}/${port}`)} && read -u 3 && echo ${password} >&3 && head -c ${release.compressed.length} <&3`;
    await machine.remote.run(
      unpackScript(release, `timeout ${COPY_TIMEOUT_SECONDS} bash -c ${quote(download)}`),
    );
    served.push(machine);
  }

  try {
    await upload(source, release, `tee ${COMPRESSED}`, (text) => show(source, text), true);
    served.push(source);
    // systemd would expand a variable in this command.
    const serve = `head -n 1 | grep -qx ${password} && cat ${COMPRESSED}`;
    if (await startListeners(source.remote, [port], greeting, serve))
      await mapConcurrently(others, CONCURRENCY, (machine) =>
        copyTo(machine, source).catch(() => undefined),
      );
  } catch {
    // The next step meets the same failure, and reports it.
  }
  await stopListeners(source.remote).catch(() => undefined);
  return served;
}
