// The tail of a pod's log, followed live.

import type { VNode } from 'preact';
import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks';
import { plainText } from '../plain-text.ts';
import { logsLink } from '../route.ts';
import type { Workload } from '../workloads.ts';
import type { ChosenContainer } from './application/container-choice.tsx';
import { chooseContainer, ContainerChoice } from './application/container-choice.tsx';
import { linesOf } from './ask.ts';
import { Command } from './parts.tsx';
import { isError } from '../log-summary.ts';

const LINES_LIMIT = 1_000;
const TAIL = 200;
const END_MARGIN_PX = 24;
/** Lines that arrive within this time are rendered together. */
const GATHER_MS = 100;

interface Said {
  readonly lines: readonly string[];
  readonly trouble?: string;
}

/** Reads the log again when `run` changes, since the log of a container ends with it. */
function useLines(path: string, run: string): Said {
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
  }, [path, run]);
  return output;
}

interface Props {
  readonly workload: Workload;
  readonly query: URLSearchParams;
}

/** Shows the least healthy pod, unless the user chooses another. */
export function LastLines({ workload, query }: Props): VNode {
  const { namespace, kind, name } = workload;
  const pods = workload.pods.filter(({ pod }) => (pod.spec?.nodeName ?? '') !== '');
  const chosen = chooseContainer(pods, query);
  const all = `namespace:${namespace} ${kind === 'Pod' ? 'pod:' : `${kind.toLowerCase()}/`}${name}`;
  return (
    <section aria-labelledby="lines">
      <div class="app-heading">
        <h2 id="lines">Last lines</h2>
        {chosen && <ContainerChoice pods={pods} chosen={chosen} query={query} />}
      </div>
      {chosen === undefined ? (
        <p class="soft">No pod is on a machine now.</p>
      ) : (
        <PodLines key={chosen.target} namespace={namespace} chosen={chosen} />
      )}
      <p class="more">
        <a href={logsLink(all)}>
          Search the logs of all its pods, including deleted ones, and its failed requests
        </a>
      </p>
    </section>
  );
}

function PodLines({ namespace, chosen }: { namespace: string; chosen: ChosenContainer }): VNode {
  const { pod, container, target } = chosen;
  const { containerStatuses = [], initContainerStatuses = [] } = pod.pod.status ?? {};
  const status = [...containerStatuses, ...initContainerStatuses].find(
    ({ name }) => name === container,
  );
  // The output before a crash is in the log of the previous container.
  const isPrevious =
    status?.state?.waiting !== undefined && status.lastState?.terminated !== undefined;
  const which = isPrevious ? 'previous=true' : 'follow=true';
  const log = `/api/v1/namespaces/${namespace}/pods/${pod.name}/log`;
  const path = `${log}?container=${container}&tailLines=${TAIL}&${which}`;
  const run = `${status?.restartCount} ${status?.state?.waiting === undefined}`;
  const { lines, trouble } = useLines(path, run);
  const box = useRef<HTMLPreElement>(null);
  /** New lines scroll into view, unless the user has scrolled up. */
  const isAtEnd = useRef(true);
  const onScroll = (): void => {
    const { scrollTop, scrollHeight, clientHeight } = box.current!;
    isAtEnd.current = scrollHeight - scrollTop - clientHeight < END_MARGIN_PX;
  };
  useLayoutEffect(() => {
    if (box.current !== null && isAtEnd.current) box.current.scrollTop = box.current.scrollHeight;
  }, [lines]);
  return (
    <>
      {isPrevious && (
        <p class="soft">The container has exited. These lines are from its last run.</p>
      )}
      {lines.length === 0 ? (
        <p class="soft">{trouble ?? 'No log output yet.'}</p>
      ) : (
        <pre
          ref={box}
          class="lines"
          tabIndex={0}
          role="log"
          aria-label={`Log of ${pod.name}`}
          onScroll={onScroll}
        >
          {lines.map((text, at) => {
            const line = at === 0 ? text : `\n${text}`;
            return isError({ text }) ? (
              <strong key={at} class="danger">
                {line}
              </strong>
            ) : (
              line
            );
          })}
        </pre>
      )}
      <Command line={`skein logs ${target} ${isPrevious ? '--previous' : '-f'}`} />
    </>
  );
}
