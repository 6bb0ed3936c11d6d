"""Does the tasks of `console_tasks/` in the demo shop, and prints the steps of each.

Usage: console_tasks_check.py SHOP_URL CATCHER_URL DEV_JSON [PART_OF_A_MODULE_OR_NAME...]

Without names, it does those of the sample, or all in a whole sweep.
"""

import importlib
import pkgutil
import sys
import traceback

import console_tasks
from browser import ARGUMENTS, IS_WHOLE, SHOP, fetch, launch
from merchant import TASKS, Merchant, Task
from playwright.sync_api import sync_playwright

# Tasks of each module, and the kind of control that each stands for.
SAMPLE = {
    "download_last_months_books",  # a download
    "add_a_section_to_the_home_page",  # the design editor
    "t33_schedule_a_sale_with_an_excluded_product",  # dates, radio buttons and a picker
    "t26_edit_a_customer",  # the search, and a dialog
    "sell_a_file_whose_upload_is_interrupted",  # an upload in parts
    "t04_preview_an_import_and_undo_it",  # a job's progress
    "run_and_save_a_query",  # a text area
    "t36_replace_an_invoice",  # a link to a form
    "refund_without_scripts_beside_a_colleague",  # a preview and a conflict, without scripts
    "t18_print_packing_slips_and_a_pick_list",  # selected rows
    "t03_add_a_product_with_variants_a_photo_and_stock",  # added rows, and images
    "paste_a_column_past_a_row_without_a_field",  # the grid
    "format_a_description",  # rich text
    "t07_add_bank_details_for_transfers",  # a form of the settings
    "t28_take_a_return",  # quantities and lists of options
    "add_a_link_to_the_automatic_menu",  # rows that are not stored yet
    "translate_the_announcement",  # the review of a translation
    "add_a_role",  # check boxes
    "cancel_a_withdrawn_order",  # a confirmation
}


def chosen() -> list[Task]:
    sample = [task for task in TASKS if task.name in SAMPLE]
    assert {task.name for task in sample} == SAMPLE, "the sample names a task that does not exist"
    missing = {task.run.__module__ for task in TASKS} - {task.run.__module__ for task in sample}
    assert not missing, f"the sample needs a task of {missing}"
    if parts := ARGUMENTS[1:]:
        return [task for task in TASKS if any(part in f"{task.run.__module__}.{task.name}" for part in parts)]
    return TASKS if IS_WHOLE else sample


def main() -> None:
    assert f'href="{SHOP}/'.encode() in fetch("/mail/1/html"), "the demo's emails have no link to the order"
    for module in pkgutil.iter_modules(console_tasks.__path__):
        importlib.import_module(f"console_tasks.{module.name}")
    tasks = chosen()
    failed = []
    with sync_playwright() as playwright:
        merchant = Merchant(launch(playwright))
        merchant.page.on("dialog", lambda dialog: dialog.accept())
        for name, most_steps, run in tasks:
            try:
                merchant.errors.clear()
                merchant.start()
                run(merchant)
                print(f"{name}: {merchant.steps} of {most_steps} steps", file=sys.stderr)
                assert merchant.steps <= most_steps and not merchant.errors, merchant.errors
            except Exception:  # noqa: BLE001 - The other tasks still run.
                traceback.print_exc(limit=4)
                failed.append(f"{name} at {merchant.page.url}")
    assert tasks and not failed, failed


main()
