// Light or dark: as the system says, unless the person has chosen.

const system = matchMedia('(prefers-color-scheme: dark)');

export function applyTheme() {
  document.documentElement.dataset.theme = localStorage.getItem('theme') ?? (system.matches ? 'dark' : 'light');
}

system.addEventListener('change', applyTheme);
