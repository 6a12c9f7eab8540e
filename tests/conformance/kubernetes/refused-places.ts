// Whether two refusals are about the same field: servers name a place differently.

export type Causes = Readonly<Record<string, readonly string[]>>;

/** What the real server calls places that have another name in what was sent. */
const renamed: readonly (readonly [RegExp, string])[] = [
  [/^metadata\.taints/, 'spec.taints'],
  [/^CSINodeDriver/, 'spec.drivers'],
  [/^(volumeMode|nodeAffinity)$/, 'spec.$1'],
  [/^LoadBalancerSourceRanges/, 'spec.LoadBalancerSourceRanges'],
  [/template\.(labels|annotations)$/, 'template.metadata.$1'],
  [/^overhead\.limits/, 'overhead.podFixed'],
  [/tolerations\.tolerations/, 'tolerations'],
  // What all versions of a definition have in common is told as of its first form.
  [/^spec\.validation\./, 'spec.versions.schema.'],
  [/^spec\.(subresources|additionalPrinterColumns|selectableFields)/, 'spec.versions.$1'],
  [/^spec\.conversion\.(conversionReviewVersions)/, 'spec.conversion.webhook.$1'],
  // Rules for restarts are told at the policy that they refine, or by themselves.
  [/restartPolicyRules.*/, 'restartPolicy'],
  // Of several sources of a volume each names another as one too many.
  [/(volumes\[\d+\])\.\w+/, '$1'],
];

/** Some name the item of a list, some only the list; capitals come and go. */
const placeOf = (field: string): string =>
  renamed
    .reduce((place, [from, to]) => place.replace(from, to), field)
    .replaceAll(/\[[^\]]*\]/g, '')
    .toLowerCase();

/** A wrong field may be told at what holds it. */
const isPart = (field: string, of: string): boolean =>
  of === '' || field === of || field.startsWith(`${of}.`);

/** Of several wrong fields servers tell more or fewer, so one in common is enough. */
export function haveOneInCommon(theirs: Causes = {}, ours: Causes = {}): boolean {
  const [told, said] = [theirs, ours].map((causes) => Object.keys(causes).map(placeOf));
  return told!.some((one) => said!.some((other) => isPart(one, other) || isPart(other, one)));
}
