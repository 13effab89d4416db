import type { SourceChange } from '../../../../contracts/gitops/source.ts';
import { parseImage } from '../../../../shared/kubernetes/image.ts';

/** Whether a change sets the image of a container. */
export const isImage = ({ path }: SourceChange): boolean => path.at(-1) === 'image' && typeof path.at(-2) === 'object';

type Part = 'registry' | 'path' | 'tag' | 'digest';

/** A way in which one value holds some parts of an image reference. */
export interface ImageForm {
  parts: Part[];
  text: string;
}

/** Lists the pieces that a template can join into an image reference. The order is the same for every image. */
export function listImageForms(image: unknown): ImageForm[] {
  const { name, tag = '', digest = '' } = parseImage(image);
  const [, registry = '', path = name] = /^([^/]+)\/(.+)$/.exec(name) ?? [];
  const pin = digest && `@${digest}`;
  const version = `${tag && `:${tag}`}${pin}`;
  return [
    { parts: ['registry', 'path'], text: name },
    { parts: ['path'], text: path },
    { parts: ['registry'], text: registry },
    { parts: ['tag'], text: tag },
    { parts: ['digest'], text: digest },
    { parts: ['digest'], text: digest.replace(/^\w+:/, '') },
    { parts: ['tag', 'digest'], text: tag + pin },
    { parts: ['registry', 'path', 'tag', 'digest'], text: name + version },
    { parts: ['path', 'tag', 'digest'], text: path + version },
  ];
}

/** Lists the parts in which two image references differ. */
export function listChangedParts(before: unknown, after: unknown): Part[] {
  const next = listImageForms(after);
  return listImageForms(before).flatMap(({ parts, text }, index) =>
    parts.length === 1 && text !== next[index]?.text ? parts : [],
  );
}
