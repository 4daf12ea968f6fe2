import { computed, effect, signal } from "@preact/signals";

const query = matchMedia("(prefers-color-scheme: dark)");
const readSystem = () => (query.matches ? "dark" : "light");
const system = signal(readSystem());
const chosen = signal(localStorage.getItem("theme"));

export const theme = computed(() => chosen.value ?? system.value);

/** toggleTheme overrides the system's setting, or returns to following it. */
export function toggleTheme() {
  const next = theme.value === "dark" ? "light" : "dark";
  if (next === system.value) localStorage.removeItem("theme");
  else localStorage.setItem("theme", next);
  chosen.value = localStorage.getItem("theme");
}

query.addEventListener("change", () => (system.value = readSystem()));
effect(() => {
  document.documentElement.style.colorScheme = theme.value;
});
