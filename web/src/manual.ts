// The server renders the manual. This script only applies the theme that the user chose on the page.
document.documentElement.style.colorScheme = localStorage.getItem("theme") ?? "";
