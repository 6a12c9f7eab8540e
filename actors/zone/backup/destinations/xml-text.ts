// Reads the text of elements in the flat XML responses of S3 and STS. Pure.

const ENTITIES = { amp: '&', lt: '<', gt: '>', quot: '"', apos: "'" } as const;

const unescaped = (xml: string): string =>
  xml.replace(/&(amp|lt|gt|quot|apos|#\d{1,6}|#x[\da-fA-F]{1,5});/g, (_all, name: string) =>
    name.startsWith('#')
      ? String.fromCodePoint(Number(`0${name.slice(1)}`))
      : ENTITIES[name as keyof typeof ENTITIES],
  );

export const xmlTexts = (xml: string, element: string): readonly string[] =>
  [...xml.matchAll(new RegExp(`<${element}>([^<]*)`, 'g'))].map(([, text]) => unescaped(text!));

export const xmlText = (xml: string, element: string): string | undefined =>
  xmlTexts(xml, element)[0];
