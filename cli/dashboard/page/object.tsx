// The page of one object: its YAML, as the API has it.

import type { VNode } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import { withoutManagedFields } from '../yaml-text.ts';
import { askText } from './ask.ts';
import { Command, Heading } from './parts.tsx';

/** The command that prints the same YAML. */
function lineFor(path: string): string {
  const [, namespace, plural = '', name = ''] =
    /(?:\/namespaces\/([^/]+))?\/([^/]+)\/([^/]+)$/.exec(decodeURIComponent(path)) ?? [];
  const where = namespace === undefined || namespace === 'default' ? '' : ` -n ${namespace}`;
  return `skein get ${plural} ${name}${where} -o yaml`;
}

export function ObjectPage({ path }: { path: string; query: URLSearchParams }): VNode {
  const [text, setText] = useState<string | undefined>(undefined);
  const [failure, setFailure] = useState('');
  useEffect(() => {
    const left = new AbortController();
    setText(undefined);
    setFailure('');
    askText(path, { accept: 'application/yaml', signal: left.signal }).then(
      (yaml) => setText(withoutManagedFields(yaml)),
      (error: unknown) => left.signal.aborted || setFailure((error as Error).message),
    );
    return () => left.abort();
  }, [path]);
  return (
    <section class="object">
      <Heading>{decodeURIComponent(path.split('/').at(-1) ?? '')}</Heading>
      <Command line={lineFor(path)} />
      {failure !== '' && <p role="alert">{failure}</p>}
      {text !== undefined && (
        <pre tabIndex={0} aria-label="YAML">
          {text}
        </pre>
      )}
    </section>
  );
}
