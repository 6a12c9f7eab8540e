// The protocol of the `custom` service between zones: which custom kinds a zone defines, and requests for their objects.
//
//   kinds     -->  <-- the zone's custom kinds
//   request   -->  the request  <-- head, then the body in pieces, or the events of a watch

import { z } from 'zod';
import { writeRequest } from './write-protocol.ts';

const LIST_LIMIT = 10_000;
const name = z.string().max(253);
const names = z.array(name).max(100);

export const customHeader = z.object({ type: z.enum(['kinds', 'request']) });

const subresource = z.union([
  z.strictObject({ name, verbs: names, kind: name }),
  z.strictObject({ name, verbs: names, kind: name, group: name, version: name }),
]);

export const customKinds = z
  .array(
    z.object({
      group: name.includes('.'),
      version: name,
      plural: name,
      singular: name,
      kind: name,
      shortNames: names,
      categories: names,
      namespaced: z.literal(true),
      verbs: names,
      subresources: z.array(subresource).max(100),
    }),
  )
  .max(LIST_LIMIT);

export const customRequest = writeRequest.pick({
  method: true,
  path: true,
  query: true,
  headers: true,
  body: true,
  user: true,
});
export type CustomRequest = z.infer<typeof customRequest>;

export const customResponse = z.discriminatedUnion('type', [
  z.object({
    type: z.literal('head'),
    status: z.int().min(200).max(599),
    isWatch: z.boolean(),
    /** The parameters of the media type, such as `;as=Table;g=meta.k8s.io;v=v1`. */
    parameters: z.string().regex(/^[\w;=. -]*$/),
    /** The values of Warning headers. */
    warnings: z.array(z.string().regex(/^[^\0\r\n]*$/)).max(1_000),
  }),
  /** A part of the JSON body, or one event of a watch as JSON. */
  z.object({ type: z.literal('piece'), text: z.string() }),
  z.object({ type: z.literal('end') }),
]);
export type CustomResponse = z.infer<typeof customResponse>;
