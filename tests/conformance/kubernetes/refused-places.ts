// Decides whether two rejections are about the same field, because the servers write field paths differently.

export type Causes = Readonly<Record<string, readonly string[]>>;

/** Paths that the real server names differently from the request. */
const renamed: readonly (readonly [RegExp, string])[] = [
  [/^metadata\.taints/, 'spec.taints'],
  [/^CSINodeDriver/, 'spec.drivers'],
  [/^(volumeMode|nodeAffinity)$/, 'spec.$1'],
  [/^LoadBalancerSourceRanges/, 'spec.LoadBalancerSourceRanges'],
  [/template\.(labels|annotations)$/, 'template.metadata.$1'],
  [/^overhead\.limits/, 'overhead.podFixed'],
  [/tolerations\.tolerations/, 'tolerations'],
  // The real server reports what all versions of a definition share under its top-level path.
  [/^spec\.validation\./, 'spec.versions.schema.'],
  [/^spec\.(subresources|additionalPrinterColumns|selectableFields)/, 'spec.versions.$1'],
  [/^spec\.conversion\.(conversionReviewVersions)/, 'spec.conversion.webhook.$1'],
  // Restart rules are reported either at the policy that they refine, or at their own path.
  [/restartPolicyRules.*/, 'restartPolicy'],
  // If a volume has several sources, each server reports a different one as the extra.
  [/(volumes\[\d+\])\.\w+/, '$1'],
];

/** Some paths name the list item and some only the list, and capitalisation varies. */
const placeOf = (field: string): string =>
  renamed
    .reduce((place, [from, to]) => place.replace(from, to), field)
    .replaceAll(/\[[^\]]*\]/g, '')
    .toLowerCase();

/** An invalid field may be reported at its parent. */
const isPart = (field: string, of: string): boolean =>
  of === '' || field === of || field.startsWith(`${of}.`);

/** If several fields are invalid, the servers report more or fewer of them, so one in common is enough. */
export function haveOneInCommon(theirs: Causes = {}, ours: Causes = {}): boolean {
  const [told, said] = [theirs, ours].map((causes) => Object.keys(causes).map(placeOf));
  return told!.some((one) => said!.some((other) => isPart(one, other) || isPart(other, one)));
}
