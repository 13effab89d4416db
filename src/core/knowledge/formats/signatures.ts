// Recognizes files by their first bytes, because their names mislead: Confluence gives MHTML the extension `.doc`.

import type { MendgateError } from '../../../contracts/common/errors.ts';
import { invalidFile } from './document.ts';

/** What wiki exports and file managers add to documents. */
const assetName =
  /(\.(png|jpe?g|gif|svg|ico|bmp|webp|avif|heic|tiff?|emf|wmf|woff2?|[ot]tf|eot|css|js|map)|\bThumbs\.db|\bdesktop\.ini|(^|\/)~\$[^/]*)$/i;
const imageSignature = /^(\x89PNG|\xff\xd8\xff|GIF8[79]a|RIFF.{4}WEBP|(<\?xml[^>]*>\s*)?<svg\s)/s;

const readStart = (head: Buffer): string => head.toString('latin1');

/** Whether a file of an archive or a folder is an image, a font, a style sheet, a script or a lock file of Office. */
export const isAssetName = (name: string): boolean => assetName.test(name);

/** Whether a file is an image. Confluence exports some without an extension. */
export const isImage = (head: Buffer): boolean => imageSignature.test(readStart(head));

/** Whether a file is a PDF. Some programs write a byte order mark or empty lines before its header. */
export const isPdf = (head: Buffer): boolean => /^(\xef\xbb\xbf)?\s*%PDF-/.test(readStart(head));

/** Whether a file starts with the headers of a MIME message, and one of them matches. */
function hasMimeHeader(head: Buffer, header: RegExp): boolean {
  // Headers are ASCII, so removing the zero bytes decodes UTF-16.
  const start = readStart(head)
    .replaceAll('\0', '')
    .replace(/^(\xef\xbb\xbf|\xff\xfe|\xfe\xff)?\s*/, '');
  const [headers = ''] = start.split(/\r?\n\r?\n/, 1);
  return /^[\w-]+:/.test(headers) && header.test(headers);
}

/** Whether a file is a page with its images in a MIME message. */
export const isMhtml = (head: Buffer): boolean => hasMimeHeader(head, /^Content-Type:\s*multipart\/related/im);

/** Explains why a known kind of file is not read. */
export function findRefusal(path: string, head: Buffer): MendgateError | undefined {
  const start = readStart(head);
  if (isImage(head)) return invalidFile('The file is an image', 'Add the document that it shows.');
  if (start.startsWith('{\\rtf')) return invalidFile('Rich Text Format is not read', 'Save the file as .docx.');
  if (hasMimeHeader(head, /^Content-(Type:\s*multipart\/(mixed|alternative)|Transfer-Encoding:\s*(base64|quoted))/im))
    return invalidFile('The file is an encoded email message', 'Save it as HTML, PDF or plain text.');
  if (start.startsWith('ustar', 257)) return invalidFile('Tar archives are not read', 'Extract it, or use zip.');
  if (!start.startsWith('\xd0\xcf\x11\xe0')) return undefined;
  // Office keeps an encrypted document in the container of its old formats.
  return /\.(doc|xls|ppt)[xm]$/i.test(path) || head.includes('EncryptedPackage', 0, 'utf16le')
    ? invalidFile('The document is encrypted', 'Save it without a password or a sensitivity label.')
    : invalidFile('The file is in the format of Office 97-2003', 'Save a document as .docx, and a table as CSV.');
}
