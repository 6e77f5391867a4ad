// A form: has the server check the fields while the user types, shows the command, and adds and removes rows.
"use strict";

(() => {
  const find = (id) => document.getElementById(id);
  const form = find("editor");
  if (!form) return;
  const PAUSE_MS = 250;
  const visited = new Set(); // An empty field is not marked before the user has been there.
  let remarks = [];
  let timer = 0;
  let newest = 0;
  let queue = Promise.resolve();
  let wasSent = false;

  const controls = (within) => [...within.querySelectorAll("select, input:not([type=hidden], [type=checkbox])")];

  // ---- Checks. One is under way at a time, and only the answer about the newest values is shown.

  function check() {
    clearTimeout(timer);
    const own = ++newest;
    return (queue = queue.then(async () => {
      if (own !== newest) return false;
      const answer = await asked();
      if (own !== newest) return false;
      remarks = answer.remarks;
      find("same").hidden = !answer.command;
      find("same").lastChild.textContent = answer.command;
      show();
      return true;
    }));
  }

  async function asked() {
    const body = new URLSearchParams(new FormData(form));
    body.set("_xsrf", find("act").elements._xsrf.value);
    let text = "The server of this page does not answer. Is hashell web running?";
    try {
      const answer = await fetch("/form/check", { method: "POST", body });
      text = "The form cannot be checked. You may have been signed out: load the page again.";
      return await answer.json();
    } catch {
      return { remarks: [{ field: "", text, is_error: true }], command: "" };
    }
  }

  function show() {
    const placed = new Set();
    for (const control of controls(form).filter((one) => !one.closest("[hidden]"))) {
      placed.add(control.name);
      const isShown = wasSent || control.value || visited.has(control.name);
      const own = isShown ? remarks.filter((one) => one.field === control.name) : [];
      const isWrong = own.some((one) => one.is_error);
      const place = find(`remark-${control.name}`);
      const text = own.map((one) => one.text).join("\n");
      if (place.textContent !== text) place.textContent = text;
      place.classList.toggle("wrong", isWrong);
      control.setAttribute("aria-invalid", isWrong);
      if (isWrong) control.closest("details")?.setAttribute("open", "");
    }
    const others = remarks.filter((one) => !placed.has(one.field));
    if (find("remarks").textContent === others.map((one) => one.text).join("")) return;
    const paragraph = ({ text, is_error }) =>
      Object.assign(document.createElement("p"), { textContent: text, className: is_error ? "error" : "warning" });
    find("remarks").replaceChildren(...others.map(paragraph));
  }

  form.addEventListener("input", (event) => {
    visited.add(event.target.name);
    const row = event.target.closest(".row");
    if (row && !row.nextElementSibling) addRowAfter(row);
    clearTimeout(timer);
    timer = setTimeout(check, PAUSE_MS);
  });

  // The question is only asked about a form without errors. Its button sends the form again, to run it.
  form.addEventListener("submit", async (event) => {
    if (event.submitter?.hasAttribute("formaction")) return;
    event.preventDefault();
    event.stopPropagation();
    wasSent = true;
    if (!(await check())) return;
    if (remarks.some((one) => one.is_error)) (form.querySelector("[aria-invalid=true]") ?? find("remarks")).focus();
    else form.dispatchEvent(new Event("checked", { bubbles: true }));
  });

  // ---- Rows. The last one is always empty. A removed one is sent empty, so that the others keep their numbers.

  function addRowAfter(row) {
    const name = row.parentElement.dataset.name;
    const number = Number(controls(row)[0].name.split(".")[1]);
    const added = row.cloneNode(true);
    added.setAttribute("aria-label", `${name} ${number + 1}`);
    for (const element of added.querySelectorAll(":not(option)")) {
      for (const attribute of element.attributes) {
        attribute.value = attribute.value.replace(`${name}.${number}.`, `${name}.${number + 1}.`);
      }
    }
    for (const control of controls(added)) control.value = "";
    row.after(added);
  }

  form.addEventListener("click", ({ target }) => {
    const row = target.matches("button") && target.closest(".row");
    if (!row) return;
    const rows = [...row.parentElement.children].filter((one) => !one.hidden);
    const other = rows[rows.indexOf(row) + ("up" in target.dataset ? -1 : 1)];
    if (!other) return;
    if ("up" in target.dataset) {
      const theirs = controls(other);
      controls(row).forEach((one, at) => ([one.value, theirs[at].value] = [theirs[at].value, one.value]));
      other.querySelector("[data-up]").focus();
    } else {
      for (const control of controls(row)) control.value = "";
      row.hidden = true;
      controls(other)[0].focus();
    }
    check();
  });
})();
