import escapeHtml from 'escape-html';
import PostalMime from 'postal-mime';
import { decodeText } from '../../../../text/decode.ts';
import { invalidFile } from '../document.ts';
import type { HtmlPage } from './html.ts';

/**
 * Converts a page in a MIME message, which Confluence's "Export to Word" and a browser's "Save as single file" write.
 *
 * @throws MendgateError `InvalidInput` if the text does not fit its charset.
 */
export async function convertMhtml(bytes: Buffer): Promise<HtmlPage> {
  // Each part has its own charset, unless an editor has saved the whole message as UTF-16.
  const content = bytes.subarray(0, 4).includes(0) ? Buffer.from(decodeText(bytes)) : bytes;
  const message = content.toString('latin1').replace(/^(\xef\xbb\xbf)?\s*/, '');
  // A browser declares the charset only in the HTML, where the library does not look for it.
  const charset = /<meta[^<>]*charset=(?:3D)?"?([\w-]+)/i.exec(message.replace(/=\r?\n/g, ''))?.[1] ?? 'utf-8';
  const declared = message
    .replace(/^Content-Type: text\/html$/gim, `$&; charset=${charset}`)
    // This is Word's name for UTF-16, which the library does not know.
    .replace(/^(Content-Type: text\/html;\s*charset=)"?unicode"?$/gim, '$1utf-16le');
  const {
    text = '',
    html = `<pre>${escapeHtml(text)}</pre>`,
    attachments,
  } = await PostalMime.parse(Buffer.from(declared, 'latin1'), { attachmentEncoding: 'utf8' });
  if (html.includes('\ufffd\ufffd'))
    throw invalidFile('The text of the page does not fit its declared encoding', 'Save it as HTML in UTF-8.');
  const boundary = /boundary="?([^"\s;]+)/i.exec(message)?.[1];
  const isCutOff = boundary !== undefined && !message.includes(`--${boundary}--`);
  return {
    html,
    styleSheets: attachments.filter(({ mimeType }) => mimeType === 'text/css').map(({ content }) => String(content)),
    omissions: [
      ...(isCutOff ? ['The end of the file is missing. Export it again.'] : []),
      ...attachments
        .filter(({ disposition, mimeType }) => disposition === 'attachment' && !mimeType.startsWith('image/'))
        .map(({ filename }) => `The attachment ${filename ?? 'without a name'} was not read. Add it separately.`),
    ],
  };
}
