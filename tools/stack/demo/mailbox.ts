import escapeHtml from 'escape-html';

/** An email that the stack has sent. */
export interface Email {
  readonly to: string;
  readonly subject: string;
  readonly text: string;
  readonly html: string;
}

export const mailboxPath = '/mailbox';

/** Makes each frame as high as its email. Reading that height needs `allow-same-origin`. An email still runs no script. */
const fitFrames = `
  function fit() {
    for (const frame of document.querySelectorAll('details[open] iframe')) {
      frame.style.height = '0';
      frame.style.height = frame.contentDocument.documentElement.scrollHeight + 'px';
    }
  }
  for (const event of ['load', 'resize']) addEventListener(event, fit);
  addEventListener('toggle', fit, true);
`;

/** Returns a page with the emails, newest first. The HTML is in a sandboxed frame whose links open a new tab, above the plain text. */
export function renderMailbox(emails: readonly Email[]): Response {
  const items = emails.toReversed().map(
    ({ to, subject, text, html }, index) => `<details ${index === 0 ? 'open' : ''}>
  <summary>${escapeHtml(subject)} <small>to ${escapeHtml(to)}</small></summary>
  <iframe title="${escapeHtml(subject)}" sandbox="allow-same-origin allow-popups allow-popups-to-escape-sandbox"
    srcdoc="${escapeHtml(`<base target="_blank">${html}`)}"></iframe>
  <pre aria-label="Plain text">${escapeHtml(text)}</pre>
</details>`,
  );
  const page = `<!doctype html>
<html lang="en">
<title>Mendgate mailbox</title>
<style>
  body { font-family: sans-serif; max-width: 60rem; margin: 2rem auto; padding: 0 0.5rem }
  pre { white-space: pre-wrap; overflow-wrap: anywhere }
  summary { padding: 0.5rem 0; cursor: pointer }
  iframe { width: 100%; border: 1px solid #ccc }
</style>
<h1>Mailbox</h1>
<p>This page stands in for an inbox, and no email leaves this machine. ${items.length === 0 ? 'No email has been sent yet. ' : ''}Reload the page to see new emails.</p>
${items.join('\n')}
<script>${fitFrames}</script>`;
  return new Response(page, { headers: { 'content-type': 'text/html; charset=utf-8', 'cache-control': 'no-store' } });
}
