// The tab with a terminal in one of the workload's containers.

import type { VNode } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';
import type { Workload } from '../../workloads.ts';
import { Command, Words } from '../parts.tsx';
import { chooseContainer, ContainerChoice } from './container-choice.tsx';
import { openShell, type Shell, type ShellTarget } from './shell.ts';

/** The keys that a phone's keyboard lacks. */
const KEYS = { Esc: '\u001B', Tab: '\t', 'Ctrl-C': '\u0003', '↑': '\u001B[A', '↓': '\u001B[B' };

function Session({ target, onEnd }: { target: ShellTarget; onEnd: (why: string) => void }): VNode {
  const box = useRef<HTMLDivElement>(null);
  const shell = useRef<Shell | undefined>(undefined);
  useEffect(() => {
    shell.current = openShell(box.current!, target, onEnd);
    box.current!.parentElement!.scrollIntoView({ block: 'nearest' });
    return shell.current.close;
  }, [target]);
  return (
    <>
      {/* Keys that are typed here, Escape too, are not the page's shortcuts. */}
      <div class="app-terminal" onKeyDown={(event) => event.stopPropagation()}>
        <div ref={box} />
      </div>
      <div class="app-keys" role="group" aria-label="Keys">
        {Object.entries(KEYS).map(([name, keys]) => (
          <button key={name} type="button" onClick={() => shell.current?.type(keys)}>
            {name}
          </button>
        ))}
      </div>
    </>
  );
}

interface Props {
  readonly workload: Workload;
  readonly query: URLSearchParams;
}

/** A shell starts only at a click, and never because a link was opened. It stays in its pod while others come and go. */
export function TerminalTab({ workload, query }: Props): VNode {
  const [target, setTarget] = useState<ShellTarget | undefined>(undefined);
  const [ended, setEnded] = useState<string | undefined>(undefined);
  const pods = workload.pods.filter(({ pod }) =>
    [...(pod.status?.containerStatuses ?? []), ...(pod.status?.initContainerStatuses ?? [])].some(
      ({ state }) => state?.running !== undefined,
    ),
  );
  const chosen = chooseContainer(pods, query);
  const isOpen = target !== undefined && ended === undefined;
  const toggle = (): void => {
    const { namespace } = workload;
    setEnded(undefined);
    setTarget(
      isOpen
        ? undefined
        : chosen && { namespace, pod: chosen.pod.name, container: chosen.container },
    );
  };
  const idle = chosen === undefined ? 'No container is running.' : 'Connect to open a shell.';
  return (
    <section aria-labelledby="terminal">
      <div class="app-heading">
        <h2 id="terminal">Terminal</h2>
        {!isOpen && chosen && <ContainerChoice pods={pods} chosen={chosen} query={query} />}
        <button
          type="button"
          class={isOpen ? '' : 'strong'}
          disabled={!isOpen && !chosen}
          onClick={toggle}
        >
          {isOpen ? 'Disconnect' : 'Connect'}
        </button>
      </div>
      <p class={ended === undefined ? 'soft app-status' : 'app-notice'} role="status">
        {isOpen ? `Container ${target.container} of ${target.pod}` : <Words text={ended ?? idle} />}
      </p>
      {target !== undefined && <Session target={target} onEnd={setEnded} />}
      {!isOpen && chosen && <Command line={`skein exec -it ${chosen.target} -- sh`} />}
    </section>
  );
}
