// Blocking script that applies the saved theme before first paint, to avoid a white flash in dark mode.
(() => {
  // The Content Security Policy forbids eval, so disable zod's JIT compiler before zod loads.
  globalThis.__zod_globalConfig = { jitless: true };
  let stored = null;
  try {
    stored = localStorage.getItem('mendgate.theme');
  } catch {
    // Storage is unavailable. Use the system preference.
  }
  const dark = stored === 'dark' || (stored !== 'light' && matchMedia('(prefers-color-scheme: dark)').matches);
  document.body.classList.toggle('awsui-dark-mode', dark);
  document.documentElement.style.colorScheme = dark ? 'dark' : 'light';
})();
