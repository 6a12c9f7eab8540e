// A link to the page with an object's YAML.

import type { ComponentChildren, VNode } from 'preact';
import { objectLink } from '../route.ts';

interface ObjectLinkProps {
  readonly kind: string;
  readonly namespace: string;
  readonly name: string;
  readonly class?: string;
  /** The object's name by default. */
  readonly children?: ComponentChildren;
}

/** Plain text for a kind that has no such page. */
export function ObjectLink({
  kind,
  namespace,
  name,
  children = name,
  ...attributes
}: ObjectLinkProps): VNode {
  const href = objectLink(kind, namespace, name);
  if (href === undefined) return <span {...attributes}>{children}</span>;
  return (
    <a href={href} {...attributes}>
      {children}
    </a>
  );
}
