// The address bar is the only navigation state, so deep links and the back button just work.
import { computed, signal } from "@preact/signals";

const url = signal(new URL(location.href));
const readLocation = () => (url.value = new URL(location.href));

export const path = computed(() => url.value.pathname);

export function navigate(to: string) {
  if (new URL(to, location.href).href === location.href) return;
  history.pushState(null, "", to);
  readLocation();
  scrollTo(0, 0);
}

export function param(name: string): string {
  return url.value.searchParams.get(name) ?? "";
}

/** setParam changes a query parameter without adding an entry to the history. */
export function setParam(name: string, value: string) {
  const next = new URL(location.href);
  if (value) next.searchParams.set(name, value);
  else next.searchParams.delete(name);
  history.replaceState(null, "", next);
  readLocation();
}

/** startRouter makes ordinary links navigate without loading the page again. */
export function startRouter() {
  addEventListener("popstate", readLocation);
  addEventListener("click", (event) => {
    const link = (event.target as Element).closest("a");
    if (!link || link.origin !== location.origin || link.target || link.download || link.hash) return;
    if (event.ctrlKey || event.metaKey || event.shiftKey || event.altKey) return;
    event.preventDefault();
    navigate(link.href);
  });
}
