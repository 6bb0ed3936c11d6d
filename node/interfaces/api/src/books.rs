//! Routes for the books: their summary, the accountant's export, and the figures for the one-stop shop.

use shopnode_api_types::report::ReportFormat;
use shopnode_app::books;
use shopnode_files::export::CSV;
use shopnode_gateway::download;
use shopnode_operations as op;

use crate::adapter::Api;

pub fn routes(api: &mut Api) {
    api.add(op::ReportBooks, async |call, query| books::summary(&call, query).await?.answer());
    api.add(op::ReportBooksOrders, async |call, query| {
        books::difference_orders(&call, query).await?.answer()
    });
    api.add(op::ExportBooks, async |call, query| {
        let (media, file) = books::export(&call, query).await?;
        Ok(download(media, &file.file_name, file.index, file.write))
    });
    api.add(op::ReportOneStopShop, async |call, query| {
        if query.format == Some(ReportFormat::Csv) {
            let file = books::export_one_stop_shop(&call, &query).await?;
            return Ok(download(CSV, &file.file_name, file.index, file.write));
        }
        books::one_stop_shop(&call, &query).await?.answer()
    });
}
