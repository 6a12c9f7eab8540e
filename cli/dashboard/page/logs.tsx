// The Logs page: a search field, and the matching lines of all pods, deleted ones too.

import type { RefObject, VNode } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';
import { plural } from '../health.ts';
import type { LogEnd, LogLine, LogSearch } from '../log-search.ts';
import { lineKey, logSearchQuery, piecesOf, searchLine } from '../log-search.ts';
import { plainText } from '../plain-text.ts';
import { logsLink, aboutLink } from '../route.ts';
import { useFoundLines } from './found-lines.ts';
import { Command, Heading, Words } from './parts.tsx';
import { Download, Histogram } from './log-tools.tsx';
import { isError } from '../log-summary.ts';

const TYPING_MS = 400;
/** Within this many pixels of the end, the list counts as scrolled to the end. */
const NEAR_END = 40;
const SPANS: readonly (readonly [string, string])[] = [
  ['15m', '15 minutes'],
  ['1h', '1 hour'],
  ['6h', '6 hours'],
  ['1d', '1 day'],
  ['7d', '7 days'],
];

interface RowProps {
  readonly line: LogLine;
  readonly contains: readonly string[];
  readonly narrow: (word: string) => string;
  readonly showsNamespace: boolean;
}

function Row({ line, contains, narrow, showsNamespace }: RowProps): VNode {
  const { time, namespace, pod, node, text, gone, gap, isRequest } = line;
  const at = new Date(time);
  return (
    <li class={gap === true ? 'gap' : isError(line) ? 'error' : ''}>
      <time dateTime={time} title={at.toLocaleString()}>
        {at.toLocaleTimeString(undefined, { hour12: false })}
      </time>
      <span>
        <a
          class="pod"
          href={
            isRequest ? aboutLink({ kind: 'Service', namespace, name: pod }) : narrow(`pod:${pod}`)
          }
          title={`${pod} in ${namespace}, on ${node}`}
        >
          {showsNamespace ? `${namespace}/${pod}` : pod}
        </a>{' '}
        {gone === true && <span class="tag">gone</span>}
        {isRequest === true && <span class="tag">proxy</span>}
      </span>
      <code class="text">
        {piecesOf(plainText(text), contains).map((segment, index) =>
          segment.isMeant ? <mark key={index}>{segment.text}</mark> : segment.text,
        )}
      </code>
    </li>
  );
}

/** Says which nodes' lines are missing. */
function Missing({ end }: { end: LogEnd }): VNode | null {
  const { silent = [], late = [], copies = [] } = end;
  if (silent.length + late.length + copies.length === 0) return null;
  const words = [
    ...silent.map(({ node, why }) => `${node} did not respond: ${why}.`),
    ...copies.map(
      ({ node, from, until }) =>
        `Logs of ${node} until ${new Date(until).toLocaleTimeString(undefined, { hour12: false })} come from the replica on ${from}.`,
    ),
    ...late.map(({ node }) => `The search on ${node} timed out, so some of its lines are missing.`),
  ];
  return (
    <p class="lost" role="alert">
      <Words text={words.join(' ')} />
    </p>
  );
}

/** Keeps the newest line in view, unless the user has scrolled up. */
function useNewest(lines: readonly LogLine[]): RefObject<HTMLOListElement | null> {
  const box = useRef<HTMLOListElement>(null);
  const isAtEnd = useRef(true);
  useEffect(() => {
    const { current } = box;
    if (current === null) return undefined;
    const goToEnd = (): void => {
      if (isAtEnd.current) current.scrollTop = current.scrollHeight;
    };
    goToEnd();
    // Rows get their real height only when first rendered, so scroll again in the next frame.
    requestAnimationFrame(goToEnd);
    const update = (): void => {
      const below = current.scrollHeight - current.scrollTop - current.clientHeight;
      isAtEnd.current = below < NEAR_END;
    };
    current.addEventListener('scroll', update, { passive: true });
    return () => current.removeEventListener('scroll', update);
  }, [lines]);
  return box;
}

interface SearchProps extends LogSearch {
  /** Search terms that always apply, such as `namespace:shop`. */
  readonly scope?: string;
  /** The URL of the page with another search. */
  readonly linkTo: (find: string, since: string) => string;
}

export const LogsPage = (search: LogSearch): VNode => (
  <section class="logs">
    <Heading>Logs</Heading>
    <SearchedLogs {...search} linkTo={logsLink} />
  </section>
);

export function SearchedLogs({ typed, since, scope = '', linkTo }: SearchProps): VNode {
  const search = { typed: `${typed} ${scope}`, since };
  const [text, setText] = useState(typed);
  const [isLive, setLive] = useState(true);
  const { lines, isSearching, end, trouble, older } = useFoundLines(search, isLive);
  useEffect(() => setText(typed), [typed]);
  const go = (find: string, span: string): void => {
    if (find !== typed || span !== since) location.hash = linkTo(find, span);
  };
  useEffect(() => {
    const timer = setTimeout(() => go(text, since), TYPING_MS);
    return () => clearTimeout(timer);
  }, [text]);
  const query = logSearchQuery(search);
  const contains = query.getAll('contains');
  const narrow = (word: string): string => {
    const words = typed.split(/\s+/).filter((one) => one !== '' && !one.startsWith('pod:'));
    return linkTo([...words, word].join(' '), since);
  };
  const box = useNewest(lines);
  const showsNamespace = lines.some(({ namespace }) => namespace !== lines[0]?.namespace);
  const state = isSearching ? 'Searching…' : plural(lines.length, 'line');
  return (
    <>
      <search class="search">
        <input
          type="search"
          aria-label="Search all logs"
          aria-describedby="syntax"
          aria-keyshortcuts="/"
          placeholder="timeout -health deploy/web"
          autocomplete="off"
          autocapitalize="none"
          spellcheck={false}
          value={text}
          onInput={({ currentTarget }) => setText(currentTarget.value)}
        />
        <select
          aria-label="Time range"
          value={since}
          onChange={({ currentTarget }) => go(text, currentTarget.value)}
        >
          {!SPANS.some(([span]) => span === since) && <option value={since}>{since}</option>}
          {SPANS.map(([span, name]) => (
            <option key={span} value={span}>
              {name}
            </option>
          ))}
        </select>
      </search>
      <details class="notes" id="syntax">
        <summary>Search syntax</summary>
        <p>
          <Words text="Lines must contain all words. `-word` excludes a word, and `/5\d\d/` is a regular expression. `deploy/web`, `namespace:shop`, `pod:web-0`, `node:peer-1` and `label:app=web` select the pods." />
        </p>
      </details>
      <p class="soft live">
        <span role="status">{state}</span>
        <label>
          <input
            type="checkbox"
            checked={isLive}
            onChange={({ currentTarget }) => setLive(currentTarget.checked)}
          />
          show new ones
        </label>
        {lines.length > 0 && <Download search={search} />}
      </p>
      <Histogram lines={lines} />
      {end !== undefined && <Missing end={end} />}
      {trouble !== undefined && (
        <p class="lost" role="alert">
          <Words text={trouble} />
        </p>
      )}
      {end?.until !== undefined && (
        <button type="button" onClick={older}>
          Older lines
        </button>
      )}
      {lines.length > 0 && (
        <ol ref={box} class="log" tabIndex={0} aria-label="Lines, the newest last">
          {lines.map((line) => (
            <Row key={lineKey(line)} {...{ line, contains, narrow, showsNamespace }} />
          ))}
        </ol>
      )}
      <Command line={searchLine(query)} />
    </>
  );
}
