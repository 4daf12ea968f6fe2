/**
 * keepFocus moves the focus to the page's title if the current update removes the element that has
 * it. Otherwise it would fall to the body, and keyboard users would lose their place.
 */
export function keepFocus() {
  const focused = document.activeElement;
  queueMicrotask(() => {
    if (!focused?.isConnected && document.activeElement === document.body)
      document.querySelector("h1")?.focus({ preventScroll: true });
  });
}
