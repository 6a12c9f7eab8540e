// The page of one object: its YAML, and an editor for users who may update it.

import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import { withoutManagedFields } from '../../yaml-text.ts';
import { Command, Heading, Words } from '../parts.tsx';
import { Editor } from './editor.tsx';
import { useLoaded, useMay } from './hooks.ts';
import { hasDraft, readYaml, YamlEditing } from './yaml-editing.tsx';

const PATH = /^\/(?:api|apis\/([^/]+))\/[^/]+(?:\/namespaces\/([^/]+))?\/([^/]+)\/([^/]+)$/;
const WORKLOADS = /^(Deployment|StatefulSet|DaemonSet|Job)$/;

interface Props {
  readonly path: string;
  readonly query: URLSearchParams;
}

function YamlOf({ path, query }: Props): VNode {
  const [, group = '', namespace = '', resource = '', encoded = ''] = PATH.exec(path) ?? [];
  const name = encoded.replaceAll(/%3A/gi, ':');
  const [saves, setSaves] = useState(0);
  const mayEdit = useMay({ verb: 'update', group, resource, namespace, name });
  const isAsked = query.has('edit');
  const loaded = useLoaded(`${isAsked} ${saves}`, () =>
    readYaml(path).then(
      (yaml) => ({ yaml, failure: undefined, isAsked }),
      (error: unknown) => ({ yaml: undefined, failure: (error as Error).message, isAsked }),
    ),
  );
  const { yaml, failure } = loaded?.isAsked === isAsked ? loaded : {};
  const kind = /^kind: (\w+)$/m.exec(loaded?.yaml ?? '')?.[1] ?? resource;
  const isEditing = isAsked && mayEdit !== false;
  const onDone = (isSaved: boolean): void => {
    setSaves(isSaved ? saves + 1 : 0);
    location.replace(`#/object${path}`);
  };
  const where = namespace === '' || namespace === 'default' ? '' : ` -n ${namespace}`;
  return (
    <section class="app-object">
      <p class="soft">
        {kind}
        {namespace !== '' && ` in ${namespace}`}
      </p>
      <div class="app-heading">
        <Heading>{name || path}</Heading>
        {WORKLOADS.test(kind) && <a href={`#/workloads/${namespace}/${kind}/${name}`}>Overview</a>}
        {mayEdit === true && !isAsked && yaml !== undefined && (
          <button type="button" onClick={() => location.replace(`#/object${path}?edit`)}>
            {hasDraft(path) ? 'Continue editing' : 'Edit'}
          </button>
        )}
      </div>
      <p class="app-notice app-done" role="status">
        {saves > 0 && !isAsked && 'Saved.'}
      </p>
      {isAsked && mayEdit === false && <p class="app-notice">You may not change this object.</p>}
      {failure !== undefined && (
        <p class="app-notice app-error" role="alert">
          <Words text={failure} />
        </p>
      )}
      {yaml !== undefined && isEditing && <YamlEditing path={path} stored={yaml} onDone={onDone} />}
      {yaml !== undefined && !isEditing && (
        <Editor label="YAML" text={withoutManagedFields(yaml).trimEnd()} />
      )}
      <Command line={`skein get ${resource} ${name}${where} -o yaml`} />
    </section>
  );
}

export const YamlPage = (props: Props): VNode => <YamlOf key={props.path} {...props} />;
