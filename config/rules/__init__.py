"""The validation rules that cover several configuration keys."""
