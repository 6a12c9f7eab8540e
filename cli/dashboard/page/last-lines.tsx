// The tail of a pod's log, followed live.

import type { VNode } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';
import { plainText } from '../plain-text.ts';
import type { SeenPod } from '../workloads.ts';
import { linesOf } from './ask.ts';
import { Command } from './parts.tsx';

const LINES_LIMIT = 200;
const TAIL = 50;
/** Lines that arrive within this time are rendered together. */
const GATHER_MS = 100;

interface Said {
  readonly lines: readonly string[];
  readonly trouble?: string;
}

function useLines(path: string): Said {
  const [output, setOutput] = useState<Said>({ lines: [] });
  useEffect(() => {
    const left = new AbortController();
    let lines: string[] = [];
    let timer: ReturnType<typeof setTimeout> | undefined;
    const show = (): void => {
      timer = undefined;
      setOutput({ lines });
    };
    const read = async (): Promise<void> => {
      for await (const line of linesOf(path, left.signal)) {
        lines = [...lines.slice(-LINES_LIMIT + 1), plainText(line)];
        timer ??= setTimeout(show, GATHER_MS);
      }
    };
    setOutput({ lines });
    read().catch((error: unknown) => {
      if (!left.signal.aborted) setOutput({ lines, trouble: (error as Error).message });
    });
    return () => {
      left.abort();
      clearTimeout(timer);
    };
  }, [path]);
  return output;
}

interface Props {
  readonly namespace: string;
  readonly pods: readonly SeenPod[];
  /** The link to the log search over all pods of the workload, deleted ones too. */
  readonly all: string;
}

/** Shows the least healthy pod, unless the user chooses another. */
export function LastLines({ namespace, pods, all }: Props): VNode | null {
  const placed = pods.filter(({ pod }) => (pod.spec?.nodeName ?? '') !== '');
  const [chosen, choose] = useState('');
  const shown = placed.find(({ name }) => name === chosen) ?? placed[0];
  return shown === undefined ? null : (
    <section aria-labelledby="lines">
      <div class="title">
        <h2 id="lines">Last lines</h2>
        {placed.length > 1 && (
          <select
            aria-label="Pod"
            value={shown.name}
            onChange={({ currentTarget }) => choose(currentTarget.value)}
          >
            {placed.map(({ name }) => (
              <option key={name}>{name}</option>
            ))}
          </select>
        )}
      </div>
      <PodLines key={shown.name} namespace={namespace} pod={shown} />
      <p class="more">
        <a href={all}>Logs of all its pods, including deleted ones</a>
      </p>
    </section>
  );
}

function PodLines({ namespace, pod }: { namespace: string; pod: SeenPod }): VNode {
  // The output before a crash is in the log of the previous container.
  const isCrashing = pod.state.word === 'crashing';
  const container = pod.pod.spec?.containers?.[0]?.name ?? '';
  const which = isCrashing ? 'previous=true' : 'follow=true';
  const log = `/api/v1/namespaces/${namespace}/pods/${pod.name}/log`;
  const path = `${log}?container=${container}&tailLines=${TAIL}&${which}`;
  const { lines, trouble } = useLines(path);
  const box = useRef<HTMLPreElement>(null);
  useEffect(() => {
    const { current } = box;
    if (current !== null) current.scrollTop = current.scrollHeight;
  }, [lines]);
  const where = namespace === 'default' ? '' : ` -n ${namespace}`;
  return (
    <>
      {lines.length === 0 ? (
        <p class="soft">{trouble ?? 'No log output yet.'}</p>
      ) : (
        <pre ref={box} class="lines" tabIndex={0} role="log" aria-label={`Log of ${pod.name}`}>
          {lines.join('\n')}
        </pre>
      )}
      <Command line={`skein logs ${pod.name}${where} ${isCrashing ? '--previous' : '-f'}`} />
    </>
  );
}
