// Formats YAML without managedFields, as kubectl does.

const FIELD = /^ {2}[^\s-]/;

export function withoutManagedFields(yaml: string): string {
  let isInside = false;
  const retained = yaml.split('\n').filter((line) => {
    if (line === '  managedFields:') isInside = true;
    else if (FIELD.test(line) || /^\S/.test(line)) isInside = false;
    return !isInside;
  });
  return retained.join('\n');
}
