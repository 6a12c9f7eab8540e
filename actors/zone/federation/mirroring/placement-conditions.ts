// The conditions of a Placement about objects that stay in one zone, images, and inactive values. Pure.

import type { StoreView } from '../../../../consensus/index.ts';
import type { Stored } from '../../../kinds/kinds.ts';
import { inactiveValues } from '../../../kinds/skein/placement-confirmation.ts';
import { spreadOf } from '../../../objects/federation/charter.ts';
import { zonesWithoutAssignments } from '../../../objects/federation/job-assignments.ts';
import { localReport } from '../../../objects/federation/local-objects.ts';
import { kindsReport } from '../../../objects/federation/optional-kinds.ts';
import { registriesReport, spreadImagesOf } from '../../../objects/federation/spread-images.ts';
import type { ObjectView } from '../../../objects/objects.ts';
import { listed } from './mirror-conflict.ts';

export interface PlacementCondition {
  readonly status: 'True' | 'False' | 'Unknown';
  readonly reason: string;
  readonly message: string;
}

/** The most kinds that the message names for one zone. */
const KINDS_LIMIT = 20;

const zonesOf = (records: StoreView, namespace: string): readonly string[] => {
  const { among = [] } = spreadOf(records, namespace) ?? {};
  return among.length > 1 ? among : [];
};

/** Whether everything that users wrote is in all zones. Undefined while the namespace has one zone. */
export function spreadCondition(
  records: StoreView,
  namespace: string,
): PlacementCondition | undefined {
  const zones = zonesOf(records, namespace);
  if (zones.length === 0) return undefined;
  const staying = zones.flatMap((zone) => {
    const kinds = Object.entries(localReport.read(records, zone, namespace) ?? {});
    const named = kinds.slice(0, KINDS_LIMIT).map(([kind, names]) => `${kind} ${listed(names)}`);
    const more = kinds.length > KINDS_LIMIT ? [`${kinds.length - KINDS_LIMIT} more kinds`] : [];
    return kinds.length === 0 ? [] : [`Only in ${zone}: ${[...named, ...more].join('; ')}.`];
  });
  if (staying.length > 0)
    return { status: 'False', reason: 'InOneZone', message: staying.join(' ') };
  const silent = zones.filter((zone) => kindsReport.read(records, zone, namespace) === undefined);
  if (silent.length > 0)
    return {
      status: 'Unknown',
      reason: 'NoReport',
      message: `No report from ${silent.join(', ')} yet.`,
    };
  return { status: 'True', reason: 'Mirrored', message: 'nothing stays in one zone' };
}

function missingCredentials(records: StoreView, namespace: string): PlacementCondition | undefined {
  const zones = zonesOf(records, namespace).filter(
    (zone) => kindsReport.read(records, zone, namespace) !== undefined,
  );
  const registriesOf = (zone: string): readonly string[] =>
    registriesReport.read(records, zone, namespace) ?? [];
  for (const registry of zones.flatMap(registriesOf)) {
    const lacking = zones.filter((zone) => !registriesOf(zone).includes(registry));
    if (lacking.length === 0) continue;
    const message = `some zones pull from ${registry} with default credentials, which are missing in ${lacking.join(', ')}: set them there too, or give the pods imagePullSecrets`;
    return { status: 'False', reason: 'NoCredentials', message };
  }
  return undefined;
}

/** Whether all zones can get the same images. Undefined if they need neither loaded images nor default credentials. */
export function imagesCondition(
  view: ObjectView,
  records: StoreView,
  namespace: string,
): PlacementCondition | undefined {
  const images =
    zonesOf(records, namespace).length === 0 ? [] : spreadImagesOf(view, records, namespace);
  const missing = missingCredentials(records, namespace);
  if (missing !== undefined || images.length === 0) return missing;
  const used = new Map(images.toReversed().map((image) => [image.name, image]));
  const ignored = images.find(({ name, digest }) => used.get(name)!.digest !== digest);
  if (ignored === undefined) {
    const message = [...used.values()]
      .map(({ name, zone }) => `${name} is copied from ${zone}`)
      .sort()
      .join('; ');
    return { status: 'True', reason: 'Copied', message };
  }
  const { name, zone } = used.get(ignored.name)!;
  const message = `${zone} and ${ignored.zone} have loaded different images as ${name}, and all zones run that of ${zone}: unload one of them, or use a new tag`;
  return { status: 'False', reason: 'Diverged', message };
}

/** Undefined unless `jobs: anywhere` waits for a zone's first report. */
export function jobsCondition(
  records: StoreView,
  { metadata, spec }: Stored<'Placement'>,
): PlacementCondition | undefined {
  const zones = zonesWithoutAssignments(records, metadata.namespace);
  if (spec?.jobs !== 'anywhere' || zones.length === 0) return undefined;
  const message = `jobs: anywhere is inactive, and new Jobs run in the home zone, until all zones have the namespace. No report from ${zones.join(', ')}: check \`skein zones\``;
  return { status: 'False', reason: 'UpgradeNeeded', message };
}

/** Undefined if Skein acts on all values of the Placement. */
export function activeCondition(placement: Stored<'Placement'>): PlacementCondition | undefined {
  const inactive = inactiveValues(placement);
  const message = inactive.map((value) => value.message).join('; ');
  return inactive[0] && { status: 'False', reason: 'Unconfirmed', message };
}
