// Which volumes of drivers must be attached to a node first, and the name of the object that says so. Pure.

import { createHash } from 'node:crypto';
import type { Stored } from '../../kinds/kinds.ts';
import type { ObjectView } from '../objects.ts';

/** A driver that says nothing of itself gets attachments, as in Kubernetes. */
export const needsAttachment = (
  view: Pick<ObjectView, 'get'>,
  { spec }: Stored<'PersistentVolume'>,
): boolean =>
  spec?.csi !== undefined &&
  view.get('CSIDriver', '', spec.csi.driver)?.spec?.attachRequired !== false;

/** The name that Kubernetes gives it, which tools know. */
export function attachmentName({ spec }: Stored<'PersistentVolume'>, node: string): string {
  const { volumeHandle = '', driver = '' } = spec?.csi ?? {};
  return `csi-${createHash('sha256').update(`${volumeHandle}${driver}${node}`).digest('hex')}`;
}

/** Whether the zone has made an attachment of this name. Those of users stay until these delete them. */
export const isAttachmentName = (name: string): boolean => /^csi-[0-9a-f]{64}$/.test(name);

/** The annotation of a CSINode that a peer has made for its Node. Those of users stay until these delete them. */
export const MADE_BY_NODE = 'skein.dev/made-by-node';
