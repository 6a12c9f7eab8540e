// Which CSI volumes must be attached to a node before use, and the name of their VolumeAttachment. Pure.

import { createHash } from 'node:crypto';
import type { Stored } from '../../kinds/kinds.ts';
import type { ObjectView } from '../objects.ts';

/** A driver without a CSIDriver setting requires attachment, as in Kubernetes. */
export const needsAttachment = (
  view: Pick<ObjectView, 'get'>,
  { spec }: Stored<'PersistentVolume'>,
): boolean =>
  spec?.csi !== undefined &&
  view.get('CSIDriver', '', spec.csi.driver)?.spec?.attachRequired !== false;

/** The same name that Kubernetes uses, which tools rely on. */
export function attachmentName({ spec }: Stored<'PersistentVolume'>, node: string): string {
  const { volumeHandle = '', driver = '' } = spec?.csi ?? {};
  return `csi-${createHash('sha256').update(`${volumeHandle}${driver}${node}`).digest('hex')}`;
}

/** Whether this is the name of an attachment that the zone created. Users' attachments stay until users delete them. */
export const isAttachmentName = (name: string): boolean => /^csi-[0-9a-f]{64}$/.test(name);

/** Marks a CSINode that a peer created for its Node. Users' CSINodes stay until users delete them. */
export const MADE_BY_NODE = 'skein.dev/made-by-node';
