// Small parts that all pages share.

import type { ComponentChildren, VNode } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';
import { agoText } from '../../shell/ages.ts';
import { plainText } from '../plain-text.ts';
import type { ServedUrl } from '../urls.ts';

const COPIED_MS = 1_500;

/** A command line with a copy button. */
export function Command({ line }: { line: string }): VNode {
  const [isCopied, setCopied] = useState(false);
  const copy = (): void => {
    navigator.clipboard.writeText(line).then(
      () => {
        setCopied(true);
        setTimeout(() => setCopied(false), COPIED_MS);
      },
      () => undefined,
    );
  };
  return (
    <span class="command">
      <code>{line}</code>
      <button type="button" onClick={copy} aria-label={`Copy ${line}`}>
        <span aria-live="polite">{isCopied ? 'Copied' : 'Copy'}</span>
      </button>
    </span>
  );
}

const NOW_MS = 5_000;

/** Shows an age such as `4m ago`, with the exact time as a tooltip. */
export const Ago = ({ time, nowMs }: { time: string; nowMs: number }): VNode => (
  <time dateTime={time} title={new Date(time).toLocaleString()}>
    {nowMs - Date.parse(time) < NOW_MS ? 'just now' : `${agoText(time, nowMs)} ago`}
  </time>
);

/** A message of the API, with text between backticks shown as code. */
export const Words = ({ text }: { text: string }): VNode => (
  <>
    {plainText(text)
      .split('`')
      .map((part, at) => (at % 2 === 1 ? <code key={at}>{part}</code> : part))}
  </>
);

/** The heading of a page. It gets the focus when the page changes, so that screen readers announce it. */
export function Heading({ children }: { children: ComponentChildren }): VNode {
  const heading = useRef<HTMLHeadingElement>(null);
  useEffect(() => {
    if (document.activeElement?.closest('nav, main') != null) heading.current?.focus();
  }, []);
  return (
    <h1 ref={heading} tabIndex={-1}>
      {children}
    </h1>
  );
}

export const Url = ({ url, isLink }: ServedUrl): VNode =>
  isLink ? (
    <a class="url" href={url} target="_blank" rel="noreferrer">
      {url.split(/(?<=\/\/)|(?=\.)|(?<=\w)(?=\/)/).flatMap((part, at) => [part, <wbr key={at} />])}
    </a>
  ) : (
    <span>{plainText(url)}</span>
  );
